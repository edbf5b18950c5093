package fromfile

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/examine"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/speed"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

const example = "../../examples/python/store.yaml"

// harnessOf is the environment variable by which the test binary is a harness with this client.
const harnessOf = "FROMFILE_TEST_CLIENT"

func TestMain(m *testing.M) {
	docker.Main()
	if script := os.Getenv(harnessOf); script != "" {
		all := &programs{command: []string{"/bin/sh", "-c", script}}
		if err := all.open(request{Op: opening}).open(context.Background()); err != nil {
			panic(err)
		}
		fmt.Println("ready")
		time.Sleep(time.Minute) // until it is killed
	}
	os.Setenv("PATH", "/usr/bin"+string(os.PathListSeparator)+os.Getenv("PATH")) // elsewhere, python3 may be a slow wrapper
	speed.Up()
	os.Exit(m.Run())
}

// A store in Python is tried by its file and its client alone, and so are one that reads from what
// it once saw, and one that counts twice what it tries again.
func TestPython(t *testing.T) {
	nodetest.Installed(t, []string{"python3"})
	kills := nemesis.Kills("n1")
	kills.Interval = time.Second
	pauses := nemesis.Pauses("n1")
	pauses.Interval = time.Second
	registers := workloads.Register{Keys: 1}
	for _, test := range []struct {
		options       string
		workload      harness.Workload
		faults        harness.Nemesis
		most, timeout time.Duration
		verdict       checker.Verdict
		finds         anomaly.Name
	}{
		{"", registers, kills, 3 * time.Second, 2 * time.Second, checker.Valid, ""},
		{":bug=stale-reads", registers, nil, time.Minute, 2 * time.Second, checker.Invalid, anomaly.StaleRead}, // it ends with the first
		{":bug=double-retry", workloads.Counter{}, pauses, 8 * time.Second, 250 * time.Millisecond, checker.Invalid, anomaly.WrongCount},
	} {
		t.Run(test.options, func(t *testing.T) {
			t.Parallel()
			target, err := Target(example + test.options)
			if err != nil {
				t.Fatal(err)
			}
			_, result := nodetest.Run(t, harness.Trial{
				Target: target, World: process.World(), Workload: test.workload, Nemesis: test.faults, Nodes: 3, Concurrency: 6, Rate: 300, Timeout: test.timeout,
				Quiet: time.Second, Duration: test.most, FailFast: test.workload == registers, Recovery: time.Second,
			})
			if result.Verdict != test.verdict || result.Vacuous != "" {
				t.Fatalf("%s: %s%s %v", result.Verdict, result.Reason, result.Vacuous, result.Violations)
			}
			if test.finds != "" && !slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly == test.finds }) {
				t.Errorf("no %s among %v", test.finds, result.Violations)
			}
		})
	}
}

// One that loses writes at a restart is found out before any trial. The client in shell does what
// the one in Python does.
func TestPythonAtFirstSight(t *testing.T) {
	nodetest.Installed(t, []string{"python3", "bash"})
	for file, claim := range map[string]checker.Conformance{
		"store-shell.yaml":           checker.AsClaimed,
		"store.yaml:bug=lost-writes": checker.NotAsClaimed,
	} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			target, err := Target("../../examples/python/" + file)
			if err != nil {
				t.Fatal(err)
			}
			trial := harness.Trial{Target: target, World: process.World(), Nodes: 3, Timeout: 5 * time.Second, Dir: t.TempDir()}
			found, err := examine.Target(t.Context(), trial, []harness.Sampler{workloads.Register{}, workloads.Counter{}})
			if err != nil {
				t.Fatal(err)
			}
			for _, look := range found.Looks {
				if !look.Works() || look.Result.AsClaimed != claim {
					t.Errorf("%s: %s, want %s; %+v", look.Workload, look.Result.AsClaimed, claim, look.Operations)
				}
			}
		})
	}
}

// A workload that the client does not know is refused before there is a cluster.
func TestWorkloads(t *testing.T) {
	target, err := Target(example)
	if err != nil {
		t.Fatal(err)
	}
	if lack, known := harness.Serves(t.Context(), target, workloads.Counter{}); lack != nil || !known {
		t.Errorf("counter: %v, known: %t", lack, known)
	}
	if lack, _ := harness.Serves(t.Context(), target, workloads.Set{}); lack == nil || !strings.Contains(lack.Error(), "does not list set under workloads (it lists register, counter)") {
		t.Errorf("set: %v", lack)
	}
}

// What has no step is known to be missing, and else the file says it.
func TestLacks(t *testing.T) {
	const start, database = "name: store\nimage: store\n", "database: {url: 'mysql://a/b'}\n"
	for text, lacks := range map[string]bool{
		"client: [ask]":                                     false,
		"client: [ask]\nlacks: [cas]":                       true,
		"client: {read: {http: GET /}}":                     true,
		"client: {read: {http: GET /}, cas: {http: PUT /}}": false,
		database: false,
		database + "client: {add: {sql: INSERT INTO t VALUES (1)}}": false,
		database + "client: {read: {sql: SELECT 1}}":                true,
	} {
		target, err := Target(write(t, start+text))
		if err != nil || slices.Contains(target.Lacks, history.CompareAndSet) != lacks {
			t.Errorf("%s: it lacks %v, %v", text, target.Lacks, err)
		}
	}
}

// write returns the path of a file that says this, and what any file needs.
func write(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "store.yaml")
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	return path
}

// An error is one line, and says where in the file.
func TestFilesThatAreWrong(t *testing.T) {
	const whole = "name: store\nprogram: [stored]\nclient: [ask]\n"
	for text, want := range map[string]string{
		"":                                      "is empty",
		"name: [":                               "store.yaml:1:7: ",
		"name: store\nprogram: stored":          `:2:10: want a list`,
		"program: [stored]":                     `store.yaml:1:1: missing key "name"`,
		"name: store":                           `missing key "program", "image" or "compose"`,
		"name: store\nprogram: [stored]":        `missing key "client"`,
		whole + "colour: red":                   `store.yaml:4:1: unknown field "colour"; check its spelling`,
		"services: {db: {}}\nx: 1":              "store.yaml is a Compose file, not a target file",
		whole + "ports: 7":                      "store.yaml:4:8: ",
		whole + "ready: add":                    `store.yaml:4:1: ready: invalid value "add" (want read, write`,
		whole + "claims: {guarantees: [speed]}": `store.yaml:4:10: claims: guarantees: unknown guarantee "speed"`,
		whole + "leader: me":                    `leader: invalid value "me" (want a step, or "client" if the client is a program)`,
		whole + "ready: {http: 'GET /{{.Nobody}}'}":                                       "store.yaml:4:15: in {{.Nobody}}: Nobody is not defined (see " + reference + "#templates)",
		whole + "lacks: [read]":                                                           "store.yaml:4:1: lacks: invalid value [read] (only [cas]",
		whole + "nodes: [a]":                                                              "nodes: this key lists Compose services",
		whole + "options: {reads: []}":                                                    "store.yaml:4:11: options: reads: list at least two values",
		whole + "leader: {run: []}":                                                       "store.yaml:4:1: leader: a step needs exactly one of sql, redis, http or run",
		whole + "leader: {sql: [null]}":                                                   "store.yaml:4:15: want an SQL statement",
		"name: store\nimage: a\nclient: []\ndatabase: {url: 'mysql://a/b'}":               "store.yaml:3:9: want the command that starts the client program",
		"name: store\nimage: a\nclient: {read: {http: GET /}}\nworkloads: [register]":     "store.yaml:3:1: client: workloads and lacks apply only to a client program",
		whole + "options: {reads: [any]}":                                                 "at least two values",
		whole + "logs: {patterns: ['a(']}":                                                "store.yaml:4:19: error parsing regexp",
		whole + "environment: {A: '{{.B'}":                                                "store.yaml:4:18: invalid template: unclosed action",
		whole + "environment: {A: '{{.B}}'}":                                              "store.yaml:4:18: in {{.B}}: B is not defined",
		whole + "environment: {A: {{.B}}}":                                                "a template needs quotes",
		whole + "environment: {A: [b]}":                                                   "store.yaml:4:18: want a string",
		whole + "environment:\n  A: {{.B}}":                                               "a template needs quotes",
		"program: [stored, {{.B}}]":                                                       "a template needs quotes",
		whole + "environment: {A: '{{port .Node}}'}":                                      "missing port",
		whole + `environment: {A: '{{join "," "%s" .Peers}}'}`:                            "for the address alone",
		whole + `environment: {A: '{{.At "gossip"}}'}`:                                    `unknown port "gossip"`,
		whole + "files:\n  a: '{{.Options.b}}'":                                           "store.yaml:5:6: in {{.Options.b}}: b is not defined",
		whole + "database: {isolation: serializable}":                                     `database: missing key "url"`,
		whole + "database: {url: 'redis://{{.Address}}'}":                                 "store.yaml:4:17: ",
		whole + "database: {url: 'mysql://a/b', isolation: all}":                          `store.yaml:4:43: unknown isolation level "all"`,
		"name: store\nimage: a\nready: read\ndatabase: {url: 'mysql://a/b'}":              "ready: cannot be combined with database",
		whole + "---\n" + whole:                                                           "a single YAML document",
		"name: [store]":                                                                   "store.yaml:1:7: want a string",
		whole + "roles: [{name: a, count: many}]":                                         "want an integer",
		whole + "roles: [{name: a, serves: 3}]":                                           "want true or false",
		whole + "leader: {sql: SELECT 1}":                                                 "leader: an sql step requires the database key",
		whole + "leader: {sql: SELECT {{.Node}}}":                                         "a template needs quotes",
		"name: store\nprogram: [stored]\nclient: {acquire: {redis: [SET, lock, me, NX]}}": "store.yaml:3:10: client: acquire: this step needs an answer, or a rejected operation would count as successful; for example, answer: ",
	} {
		_, err := Target(write(t, text))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: %v; want %q", text, err, want)
		}
	}
	for word, want := range map[string]string{
		"missing.yaml":            "no such file",
		"store.json":              "must end in .yaml",
		write(t, whole) + ":fast": "defines no options",
		example + ":bug=none":     "",
		example + ":bug=all":      "want none, stale-reads, lost-writes or double-retry",
		example + ":fast":         `unknown option "fast" (valid options include bug=stale-reads)`,
	} {
		if _, err := Target(word); want != "" && (err == nil || !strings.Contains(err.Error(), want)) || want == "" && err != nil {
			t.Errorf("%s: %v; want %q", word, err, want)
		}
	}
}

// A file has a node run as it says, in either world.
func TestProgram(t *testing.T) {
	path := write(t, `
name: store
image: store:1
options: {sync: ["yes", "no"], version: [1.10, 1.9]}
ports: [gossip]
program: [./stored, --port, "{{port .Listen}}", --join, '{{join "," "%s=http://%s" .Peers}}']
environment: {SYNC: "{{.Options.sync}}", VERSION: "{{.Options.version}}", MODE: 0755, GOSSIP: '{{join " " "%[2]s" (.At "gossip")}}'}
files: {store.conf: "data = {{.Data}}\n"}
client: [ask]
`)
	target, err := Target(path + ":sync=no")
	if err != nil {
		t.Fatal(err)
	}
	at := cluster.Place{World: "process", Node: "n1", Listen: "127.0.0.1:7", Data: "/data", Peers: map[string]string{"n1": "a:1", "n2": "b:2"},
		Public: map[string]map[string]string{"n1": {"gossip": "c:3"}, "n2": {"gossip": "d:4"}}}
	p := target.Program(at)
	if want := []string{"--port", "7", "--join", "n1=http://a:1,n2=http://b:2"}; !slices.Equal(p.Args, want) || p.Path != filepath.Join(filepath.Dir(path), "stored") {
		t.Errorf("it runs %s %q, want %q", p.Path, p.Args, want)
	}
	if want := []string{"GOSSIP=c:3 d:4", "MODE=0755", "SYNC=no", "VERSION=1.10"}; !slices.Equal(p.Env, want) || string(p.Files["store.conf"]) != "data = /data\n" {
		t.Errorf("environment %q, files %q", p.Env, p.Files)
	}
	at.World = "docker"
	if p := target.Program(at); p.Path != "./stored" || p.Container.Image != "store:1" {
		t.Errorf("a container runs %s of %q", p.Path, p.Container.Image)
	}
	if target.String() != "store sync=no" || target.File != path {
		t.Errorf("it is %s of %s", target, target.File)
	}
}

// opens answers the first line as it should be, and once is another's turn.
const opens = `read -r line; echo '{"id":1,"outcome":"ok"}'; read -r line; `

// Whatever a client's program does, its operation ends, and the next client has one that works.
func TestClientsThatAreWrong(t *testing.T) {
	testtier.RealTime(t, "waits for client programs")
	for name, test := range map[string]struct {
		script, want string
		definite     bool
	}{
		"right":       {opens + `echo '{"id":2,"outcome":"ok","value":7}'; read -r line`, "", false},
		"unknown":     {opens + `echo '{"id":2,"outcome":"unknown","error":"reset"}'; read -r line`, "reset", false},
		"refused":     {opens + `echo '{"id":2,"outcome":"fail","error":"refused"}'; read -r line`, "refused", true},
		"no":          {opens + `echo '{"id":2,"outcome":"no"}'; read -r line`, harness.ErrPrecondition.Error(), true},
		"dies":        {opens + `echo "no luck" >&2; exit 3`, "exited unexpectedly (exit status 3): no luck", false},
		"hangs":       {opens + `exec sleep 60`, "did not reply in time", false},
		"prose":       {opens + `echo hello; read -r line`, `"hello\n", which is not a valid reply: want one JSON object per line`, false},
		"other id":    {opens + `echo '{"id":1,"outcome":"ok"}'; read -r line`, "replied with id 1 to request 2", false},
		"no outcome":  {opens + `echo '{"id":2}'; read -r line`, "want ok, no, fail or unknown", false},
		"megabytes":   {opens + `exec yes '{"id":2,"outcome":"o'`, "not a valid reply", false},
		"string id":   {opens + `echo '{"id":"2","outcome":"ok"}'; read -r line`, `not a valid reply: "id" must be an integer`, false},
		"never opens": {`exit 4`, "exit status 4", true},
		"slow start":  {`exec sleep 60`, "still starting", true},
		"not open":    {`read -r line; echo '{"id":1,"outcome":"no"}'; read -r line`, "rejected the open request", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := &programs{command: []string{"/bin/sh", "-c", test.script}}
			c := all.open(request{Op: opening, Node: "n1"})
			if strings.HasPrefix(test.script, opens) { // however busy the machine is
				if err := c.open(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			patience := time.Minute
			if strings.Contains(test.script, "sleep") {
				patience = 2 * time.Second // enough to be asked
			}
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			value, err := c.Invoke(ctx, history.Operation{Kind: history.Read, Key: "k"})
			if test.want == "" && (err != nil || !value.Equal(history.Ints(7))) || test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("%v, %v; want %q", value, err, test.want)
			}
			if harness.IsDefinite(err) != test.definite {
				t.Errorf("definite: %t: %v", !test.definite, err)
			}
			had := c.program
			if err := c.Close(); err != nil {
				t.Error(err)
			}
			if had != nil && had.command.ProcessState == nil {
				t.Error("its program outlives the last client")
			}
		})
	}
}

// answers is a client's program that does what it is asked for, and answers who it is.
const answers = `while read -r line; do id=${line#*:}; id=${id%%,*}; echo "{\"id\":$id,\"outcome\":\"ok\",\"value\":$$}"; done`

// A program serves one client after another, and is told whom.
func TestProgramsServeAgain(t *testing.T) {
	all := &programs{command: []string{"/bin/sh", "-c", answers}}
	keeper := all.open(request{}) // as long as there is a client, programs stay
	defer keeper.Close()
	var before history.Value
	for i := range 3 {
		c := all.open(request{Op: opening})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		pid, err := c.Invoke(ctx, history.Operation{Kind: history.Read})
		cancel()
		if err != nil || i > 0 && !pid.Equal(before) {
			t.Errorf("process %v after %v, %v", pid, before, err)
		}
		before = pid
		c.Close()
		c.Close() // which is no other client's end
	}
}

// What was asked too late is asked again.
func TestTimeIsOver(t *testing.T) {
	all := &programs{command: []string{"/bin/sh", "-c", answers}}
	c := all.open(request{Op: opening})
	defer c.Close()
	over, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	if err := c.open(over); err == nil || !strings.Contains(err.Error(), "still starting") {
		t.Error(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := c.Invoke(ctx, history.Operation{Kind: history.Read}); err != nil {
		t.Error(err)
	}
}

// An answer that comes late is taken for no other one, also if the same client is asked again.
func TestLateAnswer(t *testing.T) {
	testtier.RealTime(t, "waits for client programs")
	all := &programs{command: []string{"/bin/sh", "-c", opens + `[ "$line" = "${line#*slow}" ] || sleep 10; echo '{"id":2,"outcome":"ok","value":2}'; read -r line`}}
	c := all.open(request{Op: opening})
	defer c.Close()
	if err := c.open(t.Context()); err != nil {
		t.Fatal(err)
	}
	late, cancel := context.WithTimeout(t.Context(), 2*time.Second) // enough to be asked
	defer cancel()
	if _, err := c.Invoke(late, history.Operation{Kind: history.Read, Key: "slow"}); err == nil || harness.IsDefinite(err) {
		t.Error(err)
	}
	before := c.program
	if _, err := c.Invoke(t.Context(), history.Operation{Kind: history.Read}); err != nil || c.program == before {
		t.Errorf("%v; the same program: %t", err, c.program == before)
	}
}

// Close ends a call that would hang for ever.
func TestCloseEndsCalls(t *testing.T) {
	all := &programs{command: []string{"/bin/sh", "-c", opens + `exec sleep 60`}}
	c := all.open(request{Op: opening})
	called := make(chan error)
	go func() {
		_, err := c.Invoke(t.Context(), history.Operation{Kind: history.Write, Input: history.Ints(1)})
		called <- err
	}()
	for c.mu.TryLock() { // until the call holds it
		c.mu.Unlock()
		runtime.Gosched()
	}
	c.Close()
	if err := <-called; err == nil {
		t.Error("the call has succeeded")
	}
}

// island is a cluster of one node, of which only the addresses are asked for.
type island struct{ cluster.Cluster }

func (island) Nodes() []cluster.Node       { return cluster.Names(1) }
func (island) Address(cluster.Node) string { return "127.0.0.1:1" }

// A client that is wrong ends the preparation at once, and not after a minute.
func TestPrepare(t *testing.T) {
	f := &file{Ready: inquiry{word: history.Read}}
	for script, want := range map[string]string{
		answers:               "",
		"echo connected; cat": `"connected\n", which is not a valid reply`,
		opens + "exit 3":      "exit status 3",
	} {
		err := f.prepare(t.Context(), island{}, &programs{command: []string{"/bin/sh", "-c", script}})
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v; want %q", script, err, want)
		}
	}
}

// What a program is asked is the same as encoding/json would write.
func TestLine(t *testing.T) {
	for _, r := range []request{
		{ID: 7, Op: history.CompareAndSet, Key: "k\"\x01é\u2028<", Value: history.Ints(-1, 2), Timeout: 0.25},
		{ID: 8, Op: history.Read},
		{ID: 9, Op: opening, Node: "n1", Address: "127.0.0.1:1", Ports: map[string]string{"peer": "127.0.0.1:2"}, Timeout: 1},
	} {
		want, err := json.Marshal(r)
		if err != nil || string(r.line()) != string(want)+"\n" {
			t.Errorf("%q, want %q, %v", r.line(), want, err)
		}
	}
}
