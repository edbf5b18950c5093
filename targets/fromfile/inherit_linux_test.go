package fromfile

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
)

// setJobVariables gives the test the environment of a CI job, and returns a command that prints it.
func setJobVariables(t *testing.T) string {
	t.Helper()
	t.Setenv("JOB_TOKEN", "CANARY-token")
	t.Setenv("DB_PASS", "CANARY-passed")
	t.Setenv("JOB_URL", "http://me:CANARY-url@host")
	t.Setenv("JOB_NAME", "nightly")
	return `echo "<${JOB_TOKEN:-absent}> <$DB_PASS> <$JOB_URL> <$JOB_NAME>"`
}

func wantNoCanary(t *testing.T, dir string) {
	t.Helper()
	for name, text := range filesOf(t, dir) {
		if strings.Contains(text, "CANARY") {
			t.Errorf("%s has a secret", name)
		}
	}
}

func TestNodesInheritNoSecrets(t *testing.T) {
	trial, _ := briefTrial(t, `program: [sh, -c, '`+setJobVariables(t)+`; touch "$0.pid"; exec SELF test-advertiser $0 $0 stay', "{{.Listen}}"]
environment: {DB_PASS: '{{env "DB_PASS"}}'}
logs: {patterns: [nightly]}
client: {read: {http: GET /k, answer: ok}, write: {http: PUT /k}}`, "")
	run, _, err := harness.Run(t.Context(), trial)
	if err != nil {
		t.Fatal(err)
	}
	wantNoCanary(t, run.Dir)
	var all strings.Builder
	for name, text := range filesOf(t, run.Dir) {
		all.WriteString(name + "\n" + text)
	}
	wantText(t, all.String(), "<absent> <*************> <http://", "<nightly>", "data/n1/127.0.0.1%3A")
}

func TestDriversInheritNoSecrets(t *testing.T) {
	const section = `{load: {run: [env, 'DB_PASS={{env "DB_PASS"}}', bash, '{{.Dir}}/client.sh', '{{.Address}}']}, check: {run: ['true']}}`
	dir, _, _, err := runDriversIn(t, process.World(), section, connects+setJobVariables(t))
	if err != nil {
		t.Fatal(err)
	}
	wantNoCanary(t, dir)
	wantText(t, readText(t, dir, "logs/drivers/0001-load.log"), "<absent> <***", "<nightly>")
}
