package programs

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A project is a copy of testdata, in which the command runs.
type project struct {
	testing.TB
	dir, binary string
}

// newProject requires some programs of this machine.
func newProject(t testing.TB, programs ...string) project {
	t.Helper()
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			testtier.Missing(t, err)
		}
	}
	p := project{t, t.TempDir(), *currentFlag}
	if p.binary == "" {
		var err error
		p.binary, err = overlay.Binary(t.Context(), rebuild.Command, nil)
		p.must(err)
	}
	p.must(os.CopyFS(p.dir, os.DirFS("testdata")))
	return p
}

func (p project) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p project) command(line string) *exec.Cmd {
	command := exec.CommandContext(p.Context(), p.binary, strings.Fields(line)...)
	command.Dir = p.dir
	return command
}

// run requires that the command's output, on one line, matches the patterns. It returns the processor time.
func (p project) run(line string, patterns ...string) time.Duration {
	p.Helper()
	command := p.command(line)
	output, err := command.CombinedOutput()
	if command.ProcessState == nil {
		p.Fatal(err)
	} else if bytes.Contains(output, []byte("needs Docker")) || bytes.Contains(output, []byte("cannot be pulled")) {
		testtier.Missing(p, string(output))
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(strings.Join(strings.Fields(string(output)), " ")) {
			p.Fatalf("%s: the output does not match %s:\n%s", line, pattern, output)
		}
	}
	return command.ProcessState.UserTime() + command.ProcessState.SystemTime()
}

func (p project) read(name string) string {
	p.Helper()
	text, err := os.ReadFile(filepath.Join(p.dir, name))
	p.must(err)
	return string(text)
}

// repeat is like run, but runs a trial twice. The first run is left in the directory "first".
func (p project) repeat(line string, patterns ...string) {
	p.Helper()
	p.run(line+" --dir first", patterns...)
	p.run(line+" --dir another-one", patterns...)
	for _, name := range []string{"history.jsonl", "nemesis.jsonl", "logs/n1/stderr.log"} {
		if p.read("first/"+name) != p.read("another-one/"+name) {
			p.Errorf("%s: two runs differ in %s", line, name)
		}
	}
}

func (p project) wantIn(name, want string) {
	p.Helper()
	if text := p.read(name); !strings.Contains(text, want) {
		p.Errorf("%s lacks %q:\n%s", name, want, text)
	}
}

const (
	brief     = " --world sim --seed 1 --workload register --rate 30 --warmup 500ms --recovery 500ms"
	powerLoss = brief + " --duration 2s --settle-timeout 500ms --nemesis powerloss:all:unsynced:for=50ms:every=1s"
)

func TestPythonStore(t *testing.T) {
	testtier.Nightly(t, "simulates a Python server and its clients")
	p := newProject(t, "/usr/bin/python3")
	p.repeat("run store.yaml"+powerLoss, "PASS: no violations")
	p.run("run store.yaml:sync=no --dir lost"+powerLoss, "FAIL: .*lost commit", `power loss of n1 .*"store.log"`)

	p.must(os.WriteFile(filepath.Join(p.dir, "store.py"), []byte(p.read("store.py")+"# edited\n"), 0o600))
	p.run("run --replay first", "because /.*/store.py has changed since the run was recorded")
}

func TestComposeFile(t *testing.T) {
	testtier.Full(t, "simulates images")
	p := newProject(t)
	p.repeat("run compose.yaml"+powerLoss, "PASS: no violations")
	const greeting = "hello from 999@primary in /srv/work, scratch: []\n"
	if log := p.read("first/logs/n1/stderr.log"); strings.Count(log, greeting) < 2 {
		t.Errorf("n1 did not log %q at each start:\n%s", greeting, log)
	}
	p.wantIn("first/logs/prepare.log", "prepared on primary")
	p.wantIn("first/trial.json", `"image": "redis:7"`)
	p.run("run compose.yaml:sync=no"+powerLoss, "FAIL: .*lost commit", `"/var/lib/store/appendonlydir/`)

	shared := strings.Replace(p.read("compose.yml"), "volumes: [/var/lib/store]", "volumes: [both:/var/lib/store]", 1)
	shared = strings.Replace(shared, "  job:\n", "  job:\n    volumes: [both:/in]\n", 1) + "volumes: {both: {}}\n"
	p.must(os.WriteFile(filepath.Join(p.dir, "compose.yml"), []byte(shared), 0o600))
	p.run("run compose.yaml"+powerLoss, "disk faults do not reach the volumes that containers share")
}

func TestRedisLosesCommitsInAFailover(t *testing.T) {
	testtier.Full(t, "simulates Redis with Sentinel")
	newProject(t, "redis-server").repeat("run redis --nodes 3 --duration 6s --nemesis partition:leader:for=4s:every=1s"+brief, "lost commit.* expected")
}

func TestMessagesNameTheirSenders(t *testing.T) {
	testtier.Full(t, "simulates Redis")
	p := newProject(t, "redis-server")
	p.run("run replicated.yaml --dir stale --forbid stale-read --nodes 2 --duration 3s --nemesis partition:n2:for=1s:every=1s"+brief, "FAIL: ")
	trace, err := inspect.ReadTrace(filepath.Join(p.dir, "stale"))
	p.must(err)
	senders := map[string]bool{}
	for _, m := range trace.Messages {
		if m.From != "n1" && m.From != "n2" {
			continue
		}
		senders[m.From] = true
		if (m.Sender == "") != (m.Label == "TCP handshake") {
			t.Errorf("message %+v: want a sender unless the kernel sent it", m)
		}
	}
	if len(senders) != 2 {
		t.Errorf("the trace has messages only from %v", senders)
	}
}

func TestNodesHaveTheAddressesOfTheirRealWorld(t *testing.T) {
	testtier.Full(t, "simulates Redis")
	const trial = " --nodes 3 --duration 3s --nemesis partition:n2:for=1s:every=1s --start-timeout 5s" + brief
	p := newProject(t, "redis-server")
	p.run("run replicated.yaml"+trial, `PASS: .*\(stale read\) are expected`)

	own := strings.NewReplacer("--bind localhost --port {{port .Listen}}", "--protected-mode no --port 7000", "localhost {{port .Peers.n1}}", "{{.IPs.n1}} 7000")
	for _, defaults := range []string{"", "trial: {world: sim}\n"} {
		p.must(os.WriteFile(filepath.Join(p.dir, "own.yaml"), []byte(own.Replace(p.read("replicated.yaml"))+defaults), 0o600))
		p.run("run own.yaml"+trial, `PASS: .*\(stale read\) are expected`)
	}
}

func TestZooKeeperReadsAreStale(t *testing.T) {
	testtier.Nightly(t, "simulates three Java runtimes")
	const trial = " --nodes 3 --duration 6s --nemesis partition:follower:for=800ms:every=500ms" + brief
	newProject(t, "java").repeat("run zookeeper:reads=plain"+trial, "stale read.* expected")
	newProject(t).run("run zookeeper"+trial, "PASS: no violations")
}

// descendants returns the IDs of a process's children, and of theirs.
func descendants(pid int) (all []int) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		text, _ := os.ReadFile(list)
		for word := range strings.FieldsSeq(string(text)) {
			child, _ := strconv.Atoi(word)
			all = append(all, child)
			all = append(all, descendants(child)...)
		}
	}
	return all
}

func TestNoProgramOutlivesTheHarness(t *testing.T) {
	testtier.Full(t, "simulates Redis with Sentinel")
	p := newProject(t, "redis-server")
	command := p.command("run redis --nodes 3 --duration 1h --nemesis none" + brief)
	p.must(command.Start())
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	await := func(what string, done func() bool) {
		for ; !done(); time.Sleep(20 * time.Millisecond) {
			if ctx.Err() != nil {
				t.Fatal("timed out waiting for " + what)
			}
		}
	}
	var nodes []int
	await("the servers", func() bool { nodes = descendants(command.Process.Pid); return len(nodes) > 6 })
	p.must(command.Process.Signal(syscall.SIGKILL))
	_ = command.Wait() // It was killed.
	for _, pid := range nodes {
		await(fmt.Sprint("the end of process ", pid), func() bool {
			line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // That of a zombie is empty.
			return len(line) == 0
		})
	}
}

// BenchmarkAgainstProcesses reports the times of a simulated trial as fractions of those of real processes. Run it with -benchtime 1x.
func BenchmarkAgainstProcesses(b *testing.B) {
	for _, target := range [][2]string{{"redis", "redis-server"}, {"zookeeper", "java"}} {
		b.Run(target[0], func(b *testing.B) {
			p := newProject(b, target[1])
			var wall, processor [2]time.Duration
			for b.Loop() {
				for i, world := range []string{"sim", "process"} {
					began := time.Now()
					processor[i] += p.run("run "+target[0]+" --nodes 3 --rate 100 --duration 20s --nemesis none --seed 1 --world "+world, "PASS: ")
					wall[i] += time.Since(began)
				}
			}
			b.ReportMetric(processor[0].Seconds()/float64(b.N), "cpu-s")
			b.ReportMetric(processor[0].Seconds()/processor[1].Seconds(), "times-cpu")
			b.ReportMetric(wall[0].Seconds()/wall[1].Seconds(), "times-wall")
		})
	}
}
