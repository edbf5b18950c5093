package recovery

import (
	"cmp"
	"maps"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// An ending is a cell about the end of a trial: the check, the visit of the other nodes, or the final restart.
type ending struct {
	behavior string // of testdata/depot
	nodes    int    // by default 3
	roles    []object
	parallel int
	client   bool // instead of drivers
	keys     object
	nemesis  string
	once     bool   // whether there is only one fault, which with this seed spares some nodes
	want     string // the start of the verdict's line
	says     string
}

var (
	overStore      = []object{{"name": "store", "count": 1, "dependency": true}, {"name": "server", "count": 2, "serves": true}}
	primaryAndRest = []object{{"name": "primary", "count": 1}, {"name": "replica", "count": 2}}
	withHelper     = []object{{"name": "store", "count": 1, "serves": true}, {"name": "helper", "count": 1}}
	jobs           = object{"claims": object{"guarantees": []string{"at least once within 5s"}}}
	supervised     = object{"restart": "on-failure"}
)

var endings = map[string]ending{
	"drained/correct":   {roles: overStore, nemesis: "kill:n3", want: "PASS"},
	"drained/duplicate": {behavior: "twice", roles: overStore, nemesis: "kill:n3", want: "FAIL", says: "check failed"},

	"replicas/writable":           {behavior: "local", nemesis: "kill:n3", want: "FAIL", says: "add leader-only: true"},
	"replicas/writable,parallel":  {behavior: "local", parallel: 3, nemesis: "kill:n3", want: "FAIL", says: "add leader-only: true"},
	"replicas/writable,declared":  {behavior: "local", parallel: 3, keys: object{"leader-only": true}, nemesis: "kill:n3", want: "PASS"},
	"replicas/read-only,parallel": {behavior: "read-only", parallel: 3, nemesis: "kill:n3", want: "PASS", says: "races between nodes"},
	"replicas/writable,roles":     {behavior: "local", roles: primaryAndRest, nemesis: "kill:n3", want: "FAIL", says: "add leader-only: true"},
	"replicas/read-only":          {behavior: "read-only", nemesis: "kill:n3", want: "PASS", says: "not tried at each node"},
	"peers/correct":               {nemesis: "kill:n3", want: "PASS"},
	"peers/one-repeats,parallel":  {behavior: "n3-twice", parallel: 3, nemesis: "kill:n2", want: "FAIL", says: "The load ran at several nodes"},
	"peers/one-hangs":             {behavior: "hangs", nemesis: "kill:n3", want: "FAIL", says: "n3 did not recover"},
	"peers/the-other-refuses":     {behavior: "refuses", nodes: 2, nemesis: "kill:n2", want: "FAIL", says: "n2 did not recover"},

	"helper/set-up-port": {behavior: "set-up", nodes: 2, roles: withHelper, nemesis: "kill:n2", want: "FAIL", says: "give its role a health check"},
	"helper/locks-up":    {behavior: "locks-up", nodes: 2, roles: withHelper, nemesis: "kill:n2", want: "FAIL", says: "n2 was up before"},
	"peers/never-listen": {behavior: "set-up", nemesis: "kill:n3", want: "FAIL", says: "A port of n3 was closed"},

	"final-restart/jobs":         {client: true, nodes: 1, keys: jobs, nemesis: "kill", want: "PASS"},
	"final-restart/stuck-jobs":   {behavior: "sweeps", client: true, nodes: 1, keys: jobs, nemesis: "kill", want: "FAIL", says: "never done"},
	"final-restart/joins":        {behavior: "joins", client: true, keys: supervised, nemesis: "kill", once: true, want: "PASS", says: "restarted"},
	"final-restart/unsupervised": {behavior: "joins", client: true, nemesis: "kill", once: true, want: "FAIL", says: "node crashed"},
	"final-restart/gives-up":     {behavior: "gives-up", client: true, keys: supervised, nemesis: "kill", once: true, want: "FAIL"},
}

func TestEndings(t *testing.T) {
	runCells(t, "./testdata/depot", endings)
}

// A commandCell is a target file for a program, with the start of its verdict's line and words of its output.
type commandCell interface {
	file(program string) object
	verdict() (want, says string)
}

func (e ending) verdict() (want, says string) { return e.want, e.says }

func runCells[C commandCell](t *testing.T, pkg string, cells map[string]C) {
	testtier.Nightly(t, "builds the command for the simulation")
	binary, program := buildCommand(t), buildProgram(t, pkg)
	for name, cell := range cells {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want, says := cell.verdict()
			wantVerdict(t, binary, cell.file(program), want, says)
		})
	}
}

func buildCommand(t *testing.T) string {
	binary, err := overlay.Binary(t.Context(), rebuild.Command, nil)
	must(t, err)
	return binary
}

// wantVerdict simulates a target file. A line of the output must begin with the verdict.
func wantVerdict(t *testing.T, binary string, file object, verdict, says string) {
	run := exec.CommandContext(t.Context(), binary, "run", targetFile, "--world=sim", "--seed=1")
	run.Dir = t.ArtifactDir()
	run.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
	write(t, run.Dir, targetFile, encode(file))
	output, _ := run.CombinedOutput() // The verdict's line says more than the status.
	text := strings.Join(strings.Fields(string(output)), " ")
	if !strings.Contains(string(output), "\n"+verdict) || !strings.Contains(text, says) {
		t.Errorf("want %s and %q, got:\n%s", verdict, says, output)
	}
}

func (e ending) file(depot string) object {
	trial := object{"nodes": cmp.Or(e.nodes, 3), "nemesis": e.nemesis, "rate": 10, "duration": "8s", "interval": "2s"}
	trial["start-timeout"] = "20s"
	trial["settle-timeout"] = "10s"
	if e.once {
		trial["duration"] = "2s"
		trial["interval"] = "3s"
	}
	file := object{
		"name":     "depot",
		"failover": false,
		"program":  []string{depot, "node", "{{.Node}}", "{{.Listen}}", "{{.Peers.n1}}", cmp.Or(e.behavior, "plain")},
		"trial":    trial,
	}
	if e.roles != nil {
		file["roles"] = e.roles
	}
	if e.client {
		file["client"] = object{"add": object{"http": "POST /add/{{.Value}}"}, "read-all": object{"http": "POST /all"}}
	} else {
		load := step(depot, "load")
		load["parallel"] = max(e.parallel, 1)
		file["drivers"] = object{"load": load, "check": step(depot, "check")}
	}
	maps.Copy(file, e.keys)
	return file
}
