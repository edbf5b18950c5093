package fromfile

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/examine"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// The test binary is also a client program that keeps all values in one file, for one request at a time.
func init() {
	if len(os.Args) < 2 || os.Args[1] != "test-topic" {
		return
	}
	var node string
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var r request
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			panic(err)
		}
		topic, _ := os.ReadFile("topic")
		values, outcome, output := strings.Fields(string(topic)), "ok", []string{}
		switch {
		case r.Op == opening:
			node = r.Node
		case len(os.Args) == 3 && node != os.Args[2]: // Only that node serves.
			outcome = "fail"
		case r.Op == history.Add || r.Op == history.Append:
			if err := os.WriteFile("topic", fmt.Appendln(topic, r.Value.At(0)), 0o666); err != nil {
				panic(err)
			}
			if r.Op == history.Append {
				output = append(output, strconv.Itoa(len(values)))
			}
		case r.Op == history.ReadAll:
			output = values
		case r.Op == history.ReadLog:
			for offset := int(r.Value.At(0)); offset < len(values); offset++ {
				output = append(output, strconv.Itoa(offset), values[offset])
			}
		}
		fmt.Printf(`{"id":%d,"outcome":%q,"value":[%s]}`+"\n", r.ID, outcome, strings.Join(output, ","))
	}
	os.Exit(0)
}

// listener is a node that only listens.
const listener = `program: [SELF, test-advertiser, "{{.Listen}}", "{{.Listen}}", stay]` + "\n"

// shellClient returns a client program that runs the given branches of a case statement for each request.
func shellClient(cases string) string {
	return `while read -r line; do id=${line#*:}; id=${id%%,*}; reply='"outcome":"ok"'
case $line in ` + cases + ` esac
echo "{\"id\":$id,$reply}"; done`
}

// briefTrial returns a short trial of a target file with these keys, beside which the script is client.sh.
func briefTrial(t *testing.T, keys, script string) (trial harness.Trial, dir string) {
	t.Helper()
	testtier.RealTime(t, "runs a trial among processes")
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir = composeDir(t, "", "client.sh", script, "store.yaml", "name: store\n"+strings.ReplaceAll(keys, "SELF", self))
	target, err := Target(filepath.Join(dir, "store.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	const brief = 100 * time.Millisecond
	return harness.Trial{
		Target: target, World: cmp.Or(target.World, process.World()), Workload: workloads.Register{}, Nodes: 2, Concurrency: 2, Dir: t.TempDir(),
		Quiet: brief, Duration: brief, Recovery: brief, Timeout: 20 * time.Second, Timeouts: harness.Timeouts{Settle: brief},
	}, dir
}

func readText(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from %.2000q", part, text)
		}
	}
}

func TestEveryClientProgramRunsInsideTheNetwork(t *testing.T) {
	requireNamespaces(t)
	t.Parallel()
	trial, dir := briefTrial(t, listener+"port: 7001\nclient: [sh, client.sh]\nleader: client\nready: read",
		shellClient(`*'"open"'*) echo "$(readlink /proc/self/ns/net) $line" >>seen ;;`))
	if _, err := examine.Target(t.Context(), trial, []harness.Sampler{workloads.Register{}}); err != nil {
		t.Fatal(err)
	}
	host, err := os.Readlink("/proc/self/ns/net")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(readText(t, dir, "seen")) {
		if !strings.HasPrefix(line, "net:") || strings.HasPrefix(line, host) || !strings.Contains(line, `"address":"10.77.0.`) {
			t.Errorf("a client saw %s, and the host is %s", line, host)
		}
	}
}

func TestClientsAreLoggedAndGetSettings(t *testing.T) {
	t.Parallel()
	trial, _ := briefTrial(t, listener+`settings: {batch: [64, 1]}
client: [sh, client.sh, "{{.Settings.batch}}"]
ready: {run: [sh, -c, "echo step {{.Settings.batch}} >&2; echo ok"]}`,
		`printf 'batch %s\033[2J\n' "$1" >&2; `+shellClient(`*) reply='"outcome":"ok","served_by":"n2"' ;;`))
	trial.Settings = map[string]string{"batch": "8"}
	run, _, err := harness.Run(t.Context(), trial)
	if err != nil {
		t.Fatal(err)
	}
	wantText(t, readText(t, trial.Dir, history.LogsDir, stderrLog), `program 1: batch 8\x1b[2J`, "ready on n2: step 8")
	wantText(t, readText(t, trial.Dir, history.LogsDir, requestsLog), `program 1: < {"id":1,"op":"open"`, `program 1: > {"id":1,`, "ready on n1: sh -c echo step 8")
	for _, o := range run.History.Operations {
		if o.Outcome == history.OK && o.Server() != "n2" {
			t.Fatalf("%+v was not served by n2", o)
		}
	}
}

func TestStepsReportTheServingNode(t *testing.T) {
	testtier.RealTime(t, "runs servers as processes")
	t.Parallel()
	for name, client := range map[string]string{
		"name":     `{read: {run: [echo, ok, served_by=n2]}, write: {run: [echo, "ok served_by=n2"]}}`,
		"address":  `{read: {run: [echo, "ok served_by=http://{{.Peers.n2}}/"]}, write: {http: PUT /k, answer: "ok served_by={{.Peers.n2}}"}}`,
		"redirect": `{read: &moved {http: "GET /redirect?to={{.Peers.n2}}", redirects: true, answer: ok}, write: *moved}`,
		"follow":   `{follow: {run: [echo, ok, n2]}, read: {http: GET /k, answer: ok}, write: {http: PUT /k}}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			trial, _ := briefTrial(t, listener+"ready: {http: PUT /k}\nclient: "+client, "")
			run, _, err := harness.Run(t.Context(), trial)
			if err != nil {
				t.Fatal(err)
			}
			for _, o := range run.History.Operations {
				if o.Outcome != history.OK || o.Server() != "n2" {
					t.Fatalf("%+v was not served by n2", o)
				}
			}
		})
	}
}

func TestOpenThatIsNotAnswered(t *testing.T) {
	c := (&programs{command: []string{"/bin/sh", "-c", "echo connecting >&2; exec sleep 60"}}).open(request{Op: opening})
	defer c.Close()
	open := func() error {
		return c.reaches(t.Context(), request{Op: opening}, history.Operation{}, 10*time.Millisecond)
	}
	for open() != nil && c.program != nil && c.program.stderr.written() == 0 { // until the program has started
	}
	wantText(t, fmt.Sprint(open()), "did not answer open", "its standard error ends with: connecting")
}

func TestClientThatAlwaysCrashesStopsTheWarmUp(t *testing.T) {
	t.Parallel()
	trial, _ := briefTrial(t, listener+"client: [sh, client.sh]", shellClient(`*'"write"'*) printf 'Traceback:\n  frame\nKeyError: value\n' >&2; exit 1 ;;`))
	trial.Quiet = time.Hour
	_, _, err := harness.Run(t.Context(), trial)
	wantText(t, fmt.Sprint(err), "client: no write succeeded in the warm-up", "(exit status 1): Traceback: | KeyError: value")
}

func TestAnswerThatLoopsEndsTheTrial(t *testing.T) {
	t.Parallel()
	trial, _ := briefTrial(t, listener+`ready: {http: PUT /k}
client:
  read: {run: [echo, real], answer: '{{if contains "real" .Reply}}{{range 100000000000}}{{end}}{{end}}ok'}
  write: {run: ['true'], answer: ok}`, "")
	trial.Quiet = time.Hour
	_, _, err := harness.Run(t.Context(), trial)
	wantText(t, fmt.Sprint(err), "client: read: ", "does it loop?")
}

func TestAnswerThatLoopsOnAnErrorEndsTheTrial(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "real", http.StatusNotFound)
	}))
	defer server.Close()
	trial, _ := briefTrial(t, listener+`ready: {http: PUT /k}
client:
  read: {http: GET /k, address: '`+server.Listener.Addr().String()+`', answer: '{{if contains "real" .Reply}}{{range 100000000000}}{{end}}{{end}}ok'}
  write: {run: ['true'], answer: ok}`, "")
	trial.Quiet = time.Hour
	_, _, err := harness.Run(t.Context(), trial)
	wantText(t, fmt.Sprint(err), "client: read: ", "does it loop?")
}

func TestNodesRestartUntilTheClusterIsReady(t *testing.T) {
	testtier.RealTime(t, "runs servers as processes")
	t.Parallel()
	const flaky = `program: [sh, -c, 'echo >>starts; [ $(wc -l <starts) -gt 2 ] || { echo "panic: lost a race" >&2; exit 1; }; exec SELF test-advertiser $0 $0 stay', "{{.Listen}}"]
client: {read: {http: GET /k, answer: ok}, write: {http: PUT /k}}
`
	for restarts, starts := range map[int]bool{0: false, 1: false, 2: true} {
		trial, _ := briefTrial(t, fmt.Sprint(flaky, "start-restarts: ", restarts), "")
		trial.Target.Claim.Expect = []string{"stale read", "lost commit"} // The node stores nothing.
		_, result, err := harness.Run(t.Context(), trial)
		if !starts {
			wantText(t, fmt.Sprint(err), "exited before the cluster was ready", "lost a race")
		} else if err != nil || result.AsClaimed == checker.NotAsClaimed {
			t.Errorf("with %d restarts: %v, %v", restarts, err, result.Violations)
		}
	}
}

func TestStartTimeoutSaysWhyNodesExited(t *testing.T) {
	testtier.RealTime(t, "runs servers as processes")
	t.Parallel()
	trial, _ := briefTrial(t, `start-restarts: 100
program: [sh, -c, 'echo "the group has no leader"; exit 1', "{{.Listen}}"]
client: {read: {http: GET /k}, write: {http: PUT /k}}`, "")
	trial.Timeouts.Start = 2 * time.Second
	_, _, err := harness.Run(t.Context(), trial)
	wantText(t, fmt.Sprint(err), "start timeout", "the group has no leader")
}

// The node n1 exits while n2 is being checked, after it has passed its own check.
func TestClientProgramChecksRestartedNode(t *testing.T) {
	testtier.RealTime(t, "runs servers as processes")
	t.Parallel()
	trial, dir := briefTrial(t, `start-restarts: 1
program: [sh, -c, 'SELF test-advertiser $0 $0 stay & if [ $2 = n1 ] && [ ! -e $1/exited ]; then
  until [ -e $1/exit ]; do sleep 0.01; done; kill $!; wait; touch $1/exited; exit 1; fi; touch $1/up-$2; wait', "{{.Listen}}", "{{.Dir}}", "{{.Node}}"]
client: [sh, client.sh]
ready: read`, shellClient(`*'"node":"n1"'*) node=n1;; *'"node":"n2"'*) node=n2;;
*'"key":"ready"'*) if [ $node = n2 ]; then touch exit; [ -e up-n1 ] || reply='"outcome":"fail"'; elif [ -e up-n1 ]; then touch checked; fi;;`))
	trial.Target.Claim.Expect = []string{"stale read", "lost commit"} // The node stores nothing.
	prepare, calls := trial.Target.Prepare, 0
	trial.Target.Prepare = func(ctx context.Context, c cluster.Cluster) error { calls++; return prepare(ctx, c) }
	if _, _, err := harness.Run(t.Context(), trial); err != nil || calls != 1 {
		t.Fatalf("%d calls of Prepare, %v", calls, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "checked")); err != nil {
		t.Errorf("n1 was not checked after its restart: %v", err)
	}
}

// The first write makes the nodes exit, and returns when their processes are gone.
func TestNodeIsNotRestartedOnceReady(t *testing.T) {
	testtier.RealTime(t, "runs servers as processes")
	t.Parallel()
	trial, _ := briefTrial(t, `start-restarts: 5
program: [sh, -c, 'echo $$ >"$0/$1.pid"; until [ -e "$0/written" ]; do sleep 0.01; done; exit 3', "{{.Dir}}", "{{.Node}}"]
ready: {run: [echo, ok]}
client: {read: {run: [echo, ok]}, write: {run: [sh, client.sh]}}`, `touch written
for node in n1 n2; do
  until [ -s $node.pid ] && ! kill -0 $(cat $node.pid) 2>/dev/null; do sleep 0.01; done
done
echo ok`)
	// On a busy machine, a brief phase may have no write.
	trial.Seed, trial.Operations, trial.Quiet = 1, 30, time.Minute
	run, _, err := harness.Run(t.Context(), trial)
	crashes := 0
	for _, event := range run.Events {
		if event.Type == history.Crash {
			crashes++
		}
	}
	if err != nil || crashes != trial.Nodes {
		t.Errorf("%d crashes, %v", crashes, err)
	}
}

func TestExamineWorkloadsThatShareATopic(t *testing.T) {
	testtier.RealTime(t, "waits for client programs")
	t.Parallel()
	for _, keys := range []string{"client: [SELF, test-topic]", "client: [SELF, test-topic, n2]\nleader-only: true\nready: read"} {
		trial, dir := briefTrial(t, listener+keys, "")
		found, err := examine.Target(t.Context(), trial, []harness.Sampler{workloads.Set{}, workloads.Log{}})
		if err != nil || found.Return == 0 {
			t.Fatalf("%s: back after %v, %v", keys, found.Return, err)
		}
		checkEqual(t, "1\n2\n3\n4\n", readText(t, dir, "topic"))
		for _, look := range found.Looks {
			if look.Result.Verdict != checker.Valid {
				t.Errorf("%s: %s is %s: %v", keys, look.Workload, look.Result.Verdict, look.Result.Violations)
			}
		}
	}
}

func TestLeaderProgramOutlivesQueries(t *testing.T) {
	dir := t.TempDir()
	script := "echo start >>starts; until [ -e go ]; do sleep 0.01; done; " + shellClient(`*'"leader"'*) reply='"outcome":"ok","value":{"b":2,"a":7}' ;;`)
	leaders := &leaderPrograms{pool: &programs{command: []string{"/bin/sh", "-c", script}, dir: dir}}
	defer leaders.close()
	seat := request{Op: opening, Node: "n1"}
	for range 5 {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		if _, err := leaders.ask(ctx, seat); err == nil {
			t.Error("a program that is starting has answered")
		}
		cancel()
	}
	if err := os.WriteFile(filepath.Join(dir, "go"), nil, 0o666); err != nil {
		t.Fatal(err)
	}
	words, err := leaders.ask(t.Context(), seat)
	if err != nil {
		t.Fatal(err)
	}
	checkEqual(t, []string{"a=7", "b=2"}, words)
	checkEqual(t, "start\n", readText(t, dir, "starts"))
}

func TestClientLogIsBounded(t *testing.T) {
	log := &boundedLog{path: filepath.Join(t.TempDir(), requestsLog)}
	for i := range 5000 {
		log.add("program", fmt.Sprint("line ", i, " ", strings.Repeat("x", 2*logLineLimit)))
	}
	if err := log.close(); err != nil {
		t.Fatal(err)
	}
	text := readText(t, log.path)
	wantText(t, text, "line 0 ", "line 4999 ", fmt.Sprintf("# %d lines omitted", 5000-strings.Count(text, "program: line")))
	if len(text) > 3*(logPart+2*logLineLimit) {
		t.Errorf("the log has %d bytes", len(text))
	}
}
