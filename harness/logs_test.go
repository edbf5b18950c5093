package harness_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// logged runs a trial whose nodes log what write says, and returns what was found.
func logged(t *testing.T, write func(*mortal), patterns ...string) (found, troubles []string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		recorded, _ := run(t, &store{}, func(trial *harness.Trial) {
			trial.World = mortalWorld{built: write}
			trial.Quiet, trial.Duration, trial.Recovery = 100*time.Millisecond, 100*time.Millisecond, 100*time.Millisecond
			trial.Target.LogFiles = []string{"log/*.txt"}
			trial.Target.IgnoreLogs = []*regexp.Regexp{regexp.MustCompile("known to be harmless")}
			for _, pattern := range patterns {
				trial.Target.LogPatterns = append(trial.Target.LogPatterns, regexp.MustCompile(pattern))
			}
		})
		for _, e := range recorded.Events {
			switch e.Type {
			case history.Logged:
				found = append(found, fmt.Sprintf("%s %s: %s", e.Nodes[0], e.Detail, e.Reason))
			case history.Trouble:
				troubles = append(troubles, e.Reason)
			}
		}
	})
	return found, troubles
}

// Collect has a log in the data of n3.
func (c *mortal) Collect(_ context.Context, node cluster.Node, dir string, patterns ...string) error {
	if err := os.MkdirAll(filepath.Join(dir, "log"), 0o777); err != nil || node != "n3" || !slices.Equal(patterns, []string{"log/*.txt"}) {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "log", "server.txt"), []byte("fine\nchecksum is broken\n"), 0o666)
}

func TestLogPatterns(t *testing.T) {
	for name, c := range map[string]struct {
		write    func(*mortal)
		patterns []string
		want     []string
	}{
		"a Go program panics and is restarted": {
			write: func(c *mortal) { c.log("n1", "stderr.log", "a\npanic: boom\nb\npanic: again\n") },
			want:  []string{"n1 n1/stderr.log: panic: boom"},
		},
		"each of them": {
			write: func(c *mortal) {
				c.log("n1", "stdout.log", "WARNING: DATA RACE\nfatal error: concurrent map writes\n[signal SIGSEGV: segmentation violation code=0x1]\n")
			},
			want: []string{
				"n1 n1/stdout.log: WARNING: DATA RACE", "n1 n1/stdout.log: fatal error: concurrent map writes",
				"n1 n1/stdout.log: [signal SIGSEGV: segmentation violation code=0x1]",
			},
		},
		"behind a time": {
			write: func(c *mortal) {
				c.log("n1", "stderr.log", "2026/11/30 13:00:00 apply: recovered: panic: boom\n")
				c.log("n2", "stderr.log", "2026/11/30 13:00:00 http: panic serving 127.0.0.1:4711: boom\n")
			},
			want: []string{
				"n1 n1/stderr.log: 2026/11/30 13:00:00 apply: recovered: panic: boom",
				"n2 n2/stderr.log: 2026/11/30 13:00:00 http: panic serving 127.0.0.1:4711: boom",
			},
		},
		"clients that have gone": {
			write: func(c *mortal) {
				c.log("n1", "stderr.log", strings.Join([]string{
					"13:00:00 http: panic serving 10.0.0.9:4711: write tcp 10.0.0.1:80->10.0.0.9:4711: write: broken pipe",
					"13:00:00 http2: panic serving 10.0.0.9:4711: client disconnected",
					" panic: read tcp 10.0.0.1:80->10.0.0.9:4711: read: connection reset by peer",
					`{"msg":"http: panic serving 10.0.0.9:4711: context canceled\ngoroutine 7 [running]:"}`,
					"level=error msg=recovered panic: net/http: abort Handler path=/k",
					"13:00:01 http: panic serving 10.0.0.9:4711: runtime error: invalid memory address or nil pointer dereference\n",
				}, "\n"))
				c.log("n2", "stderr.log", "panic: context canceled\n")
				c.log("n3", "stderr.log", "http: panic serving c: broken pipe left the index corrupt\n")
			},
			want: []string{
				"n1 n1/stderr.log: 13:00:01 http: panic serving 10.0.0.9:4711: runtime error: invalid memory address or nil pointer dereference",
				"n2 n2/stderr.log: panic: context canceled",
				"n3 n3/stderr.log: http: panic serving c: broken pipe left the index corrupt",
			},
		},
		"a client that has gone, which the target forbids": {
			write:    func(c *mortal) { c.log("n1", "stderr.log", "http: panic serving c: broken pipe\n") },
			patterns: []string{"broken pipe"},
			want:     []string{"n1 n1/stderr.log: http: panic serving c: broken pipe"},
		},
		"what the target ignores": {
			write: func(c *mortal) { c.log("n1", "stderr.log", "panic: known to be harmless\npanic: boom\n") },
			want:  []string{"n1 n1/stderr.log: panic: boom"},
		},
		"ordinary lines": {
			write: func(c *mortal) {
				c.log("n1", "stderr.log", "do not panic\nfatal errors: 0\na data race of two clients\n--- n1 was ended by SIGSEGV ---\n")
			},
		},
		"the agent's own": {
			write: func(c *mortal) { c.log("n1", "agent.log", "agent: panic: boom\n") },
		},
		"the target's, in the data": {
			write:    func(*mortal) {},
			patterns: []string{"checksum .* broken"},
			want:     []string{"n3 n3/data/log/server.txt: checksum is broken"},
		},
		"what a crash quotes": {
			write: func(c *mortal) {
				time.AfterFunc(150*time.Millisecond, func() { c.exit("n1", "exit status 2", "panic: boom\n") })
			},
		},
		"what a crash quotes in part": {
			write: func(c *mortal) {
				time.AfterFunc(150*time.Millisecond, func() { c.exit("n1", "exit status 2", "up\nlog: fatal error: "+strings.Repeat("x", 3000)+"\n") })
			},
		},
		"a long line, and one after it": {
			write: func(c *mortal) {
				c.log("n2", "stderr.log", "panic: "+strings.Repeat("x", 1<<20)+"\nWARNING: DATA RACE\n")
			},
			want: []string{"n2 n2/stderr.log: panic: " + strings.Repeat("x", 493), "n2 n2/stderr.log: WARNING: DATA RACE"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			found, troubles := logged(t, c.write, c.patterns...)
			if !slices.Equal(found, c.want) || len(troubles) > 0 {
				t.Errorf("found %q, want %q; troubles %q", found, c.want, troubles)
			}
		})
	}
}

// A line is told with the start of the node that wrote it, which is not that of an earlier life.
func TestLoggedSinceItsStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recorded, _ := run(t, &store{}, func(trial *harness.Trial) {
			trial.World = mortalWorld{built: func(c *mortal) {
				for life, at := range []time.Duration{0, 2 * time.Second, 3 * time.Second} {
					time.AfterFunc(at, func() {
						c.log("n1", "stderr.log", fmt.Sprintf("--- n1 start %d, %s ---\n", life, time.Now().Format(time.RFC3339Nano)))
						if life == 1 {
							c.log("n1", "stderr.log", "recovered: panic: boom\n")
						}
					})
				}
			}}
		})
		i := slices.IndexFunc(recorded.Events, func(e history.Event) bool { return e.Type == history.Logged })
		if i < 0 {
			t.Fatal("nothing was found")
		}
		if e := recorded.Events[i]; (e.Time - e.Took - 2*time.Second).Abs() > 100*time.Millisecond {
			t.Errorf("at %v, %v after the start", e.Time, e.Took)
		}
	})
}

// A bufferedWorld has disks that can be harmed, and files there have what a node wrote when it
// has ended.
type bufferedWorld struct{ memoryWorld }

func (bufferedWorld) Supports(context.Context, cluster.Fault) error { return nil }

func (bufferedWorld) Build(_ context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	return &buffered{memoryCluster: memoryCluster{spec}}, nil
}

type buffered struct {
	memoryCluster
	ended sync.Map
}

func (c *buffered) Kill(_ context.Context, node cluster.Node) error {
	if node == "n2" {
		return errors.New("n2 does not die")
	}
	c.ended.Store(node, true)
	return nil
}

func (c *buffered) Collect(_ context.Context, node cluster.Node, dir string, _ ...string) error {
	text := ""
	if _, ended := c.ended.Load(node); ended {
		text = "panic: boom\n"
	}
	return errors.Join(os.MkdirAll(dir, 0o777), os.WriteFile(filepath.Join(dir, "log"), []byte(text), 0o666))
}

type harmsDisks struct{ idle }

func (harmsDisks) Needs() []cluster.Fault { return []cluster.Fault{cluster.DiskFault} }

func TestBufferedLogs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recorded, _ := run(t, &store{}, func(trial *harness.Trial) {
			trial.World, trial.Nemesis, trial.Target.LogFiles = bufferedWorld{}, harmsDisks{}, []string{"log"}
		})
		if !slices.ContainsFunc(recorded.Events, func(e history.Event) bool { return e.Type == history.Logged }) {
			t.Error("a panic was not found")
		}
		if !slices.ContainsFunc(recorded.Events, func(e history.Event) bool { return e.Type == history.Trouble && e.Reason == "n2 does not die" }) {
			t.Error("that one log may not be whole was not told")
		}
	})
}

// Patterns of log files that match nothing are told; what is no pattern is refused.
func TestLogFilesThatAreNotThere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var progress bytes.Buffer
		run(t, &store{}, func(trial *harness.Trial) {
			trial.Target.LogFiles, trial.Progress = []string{"log/*.txt", "logs/*.txt"}, &progress
			trial.World = mortalWorld{built: func(c *mortal) { c.log("n3", "data/log/server.txt", "fine\n") }}
		})
		if text := progress.String(); strings.Count(text, "no log file in any node's data directory matches") != 1 || !strings.Contains(text, "matches logs/*.txt\n") {
			t.Errorf("progress says\n%s", text)
		}
	})
	target := (&store{}).target()
	target.LogFiles = []string{"log/[a-.txt"}
	_, _, err := harness.Run(t.Context(), harness.Trial{Target: target, Workload: workloads.Register{}, Dir: t.TempDir()})
	if err == nil || !strings.Contains(err.Error(), `invalid pattern "log/[a-.txt" in the target's LogFiles`) {
		t.Errorf("error %v", err)
	}
}

// A full disk of the machine is not the system's doing: it is told, and a node that ends so ends the trial.
func TestFullDisk(t *testing.T) {
	const line = "write wal: no space left on device"
	_, troubles := logged(t, func(c *mortal) { c.log("n1", "stderr.log", "inotify: no space left on device\n"+line+"\n") })
	if want := []string{"logs: a disk was full, but no disk fault was injected: " + line}; !slices.Equal(troubles, want) {
		t.Errorf("troubles %q, want %q", troubles, want)
	}
	synctest.Test(t, func(t *testing.T) {
		world := mortalWorld{built: func(c *mortal) {
			time.AfterFunc(2*time.Second, func() { c.exit("n2", "exit status 1", line+"\n") })
		}}
		_, _, err := harness.Run(t.Context(), harness.Trial{Target: (&store{}).target(), World: world, Workload: workloads.Register{}, Nodes: 3, Seed: 1, Dir: t.TempDir()})
		if err == nil || !strings.Contains(err.Error(), "n2 exited and reported a full disk, but no disk fault was injected: exit status 1: "+line) {
			t.Errorf("%v", err)
		}
	})
}

// A log that is too large is searched in part, and that is said. What a node still writes to is also shortened.
func TestHugeLog(t *testing.T) {
	testtier.Full(t, "writes a long log or history")
	for name, want := range map[string]string{
		"stderr.log":  "logs: n1/stderr.log exceeded 256 MiB and was trimmed; the removed part was not searched",
		"data/server": "logs: n1/data/server is 300 MiB; only the first 256 MiB were searched",
	} {
		_, troubles := logged(t, func(c *mortal) {
			c.log("n1", name, "start\n")
			if err := os.Truncate(filepath.Join(c.spec.Logs, "n1", name), 300<<20); err != nil { // a hole
				t.Error(err)
			}
		})
		if !slices.Equal(troubles, []string{want}) {
			t.Errorf("troubles %q, want %q", troubles, want)
		}
	}
}

// Many lines are told up to a bound.
func TestManyForbiddenLines(t *testing.T) {
	var patterns []string
	for i := range 150 {
		patterns = append(patterns, fmt.Sprintf("^bad %d$", i))
	}
	found, _ := logged(t, func(c *mortal) {
		for i := range 150 {
			c.log("n1", "stderr.log", fmt.Sprintf("bad %d\n", i))
		}
	}, patterns...)
	if len(found) != 100 {
		t.Errorf("%d lines recorded, want 100", len(found))
	}
}
