package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A mainCluster is a simulation of Program.Main, with what it has reported.
type mainCluster struct {
	*simulation
	exits, escapes []string
}

func wantProcesses(t *testing.T) {
	if err := hooks.Available(); errors.Is(err, hooks.ErrUnpatched) {
		testtier.NeedsPatchedRuntime(t, err)
	}
}

// simulateMain runs a test on a cluster whose nodes have run main for a second.
func simulateMain(t *testing.T, nodes int, main func(cluster.Place) error, test func(t *testing.T, c *mainCluster)) {
	t.Helper()
	simulateMainSeed(t, 1, nodes, main, test)
}

func simulateMainSeed(t *testing.T, seed uint64, nodes int, main func(cluster.Place) error, test func(t *testing.T, c *mainCluster)) {
	t.Helper()
	wantProcesses(t)
	logs := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		c := new(mainCluster)
		var err error
		c.simulation, err = build(cluster.Spec{
			Nodes: cluster.Names(nodes), Logs: logs, Faults: []cluster.Fault{cluster.ClientFault}, SyncTime: time.Millisecond,
			Program: func(cluster.Place) cluster.Program { return cluster.Program{Main: main} },
			Exited:  func(node cluster.Node, status string) { c.exits = append(c.exits, node+" "+status) },
			Lost:    func(name, how string) { c.escapes = append(c.escapes, name+" "+how) },
		}, seed, nil, nil)
		must(t, err)
		defer time.Sleep(time.Second) // for the clients' goroutines to end
		defer func() { must(t, c.Close()) }()
		for _, node := range c.Nodes() {
			must(t, c.Start(t.Context(), node))
		}
		time.Sleep(time.Second)
		test(t, c)
		if len(c.exits)+len(c.escapes) > 0 {
			t.Errorf("unexpected exits %q and escapes %q; n1 logged:\n%s", c.exits, c.escapes, c.log(t, "n1"))
		}
	})
	if left, _ := filepath.Glob(filepath.Join(logs, ".*")); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

func (c *mainCluster) log(t *testing.T, node cluster.Node) string {
	text, err := os.ReadFile(filepath.Join(c.spec.Logs, node, "stderr.log"))
	must(t, err)
	return string(text)
}

func (c *mainCluster) restart(t *testing.T, node cluster.Node) {
	t.Helper()
	must(t, c.Kill(t.Context(), node))
	must(t, c.Start(t.Context(), node))
	time.Sleep(time.Second)
}

// take returns the reports, and marks them as expected.
func take(reports *[]string) string {
	text := strings.Join(*reports, "; ")
	*reports = nil
	return text
}

func TestUnpatchedRuntimeIsRefused(t *testing.T) {
	if hooks.Available() == nil {
		t.Skip("the runtime is patched")
	}
	_, err := World().Build(t.Context(), cluster.Spec{Nodes: cluster.Names(1), Logs: t.TempDir(), Program: func(cluster.Place) cluster.Program {
		return cluster.Program{Main: func(cluster.Place) error { return nil }}
	}})
	if err == nil || !strings.Contains(err.Error(), "rashomon test") {
		t.Errorf("got error %v", err)
	}
}

func TestMainEndsAlone(t *testing.T) {
	for _, test := range []struct {
		name        string
		end         func() error
		status, log string
	}{
		{"return", func() error { return nil }, "exit status 0", ""},
		{"error", func() error { return errors.New("no quorum") }, "exit status 1", "no quorum\n"},
		{"os.Exit", func() error { os.Exit(7); return nil }, "exit status 7", ""},
		{"log.Fatal", func() error { log.Fatal("giving up"); return nil }, "exit status 1", "giving up\n"},
		{"panic", func() error { go func() { panic(io.ErrShortWrite) }(); select {} }, "exit status 2", "panic: short write\n"},
		{"timer", func() error { time.AfterFunc(1, func() { _ = *new(*int); panic("late") }); select {} }, "exit status 2", "system_linux_test.go"},
		{"fatal", func() error { globalMutex.Unlock(); return nil }, "exit status 2", "fatal error: sync: unlock of unlocked mutex"},
		{"signal", func() error { _ = syscall.Kill(os.Getpid(), syscall.SIGKILL); return io.EOF }, "signal: killed", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			ticks := map[cluster.Node]int{}
			simulateMain(t, 2, func(p cluster.Place) error {
				go func() {
					for range time.Tick(100 * time.Millisecond) {
						ticks[p.Node]++
					}
				}()
				if p.Node == "n2" {
					select {}
				}
				time.Sleep(250 * time.Millisecond)
				return test.end()
			}, func(t *testing.T, c *mainCluster) {
				if got := take(&c.exits); got != "n1 "+test.status || !strings.Contains(c.log(t, "n1"), test.log) {
					t.Errorf("exits %q, log:\n%s", got, c.log(t, "n1"))
				}
				if ticks["n1"] != 2 || ticks["n2"] < 9 || c.State("n1") != cluster.Exited || c.State("n2") != cluster.Running {
					t.Errorf("ticks %v, states %s and %s", ticks, c.State("n1"), c.State("n2"))
				}
			})
		})
	}
}

func TestMainEscapes(t *testing.T) {
	outside := filepath.Join(t.TempDir(), "outside")
	for want, escape := range map[string]func(cluster.Place){
		"started the child process": func(cluster.Place) { _, _ = exec.Command("/bin/sh", "-c", ": >"+outside).Output() },
		"opened a raw socket":       func(cluster.Place) { _, _ = net.ListenPacket("ip4:icmp", "127.0.0.1") },
		"tried to modify":           func(cluster.Place) { _, _ = net.Listen("unix", outside) },
		"passed descriptors": func(cluster.Place) {
			pair, _ := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
			_ = unix.Sendmsg(pair[0], []byte{0}, unix.UnixRights(1), nil, 0)
		},
		"system call timerfd_create": func(cluster.Place) { _, _ = unix.TimerfdCreate(unix.CLOCK_MONOTONIC, 0) },
		outside:                      func(cluster.Place) { _ = os.WriteFile(outside, nil, 0o666) },
	} {
		simulateMain(t, 1, func(p cluster.Place) error { escape(p); select {} }, func(t *testing.T, c *mainCluster) {
			if got := take(&c.escapes); !strings.HasPrefix(got, "n1 ") || !strings.Contains(got, want) || !strings.Contains(got, "system_linux_test.go:") {
				t.Errorf("reported %q, want %q and the caller", got, want)
			}
		})
		if _, err := os.Lstat(outside); err == nil {
			t.Fatalf("%s: the node created a real file", want)
		}
	}
}

func TestMainClientEscapes(t *testing.T) {
	simulateMain(t, 1, func(cluster.Place) error { select {} }, func(t *testing.T, c *mainCluster) {
		err := exec.Command("/bin/true").Run()
		if got := take(&c.escapes); err == nil || !strings.HasPrefix(got, "clients started the child process /bin/true") {
			t.Errorf("error %v, reported %q", err, got)
		}
	})
}

func TestMainTimestampsDiffer(t *testing.T) {
	var stamps []int64
	simulateMain(t, 1, func(cluster.Place) error {
		for {
			stamps = append(stamps, time.Now().UnixNano(), time.Now().UnixNano())
			time.Sleep(time.Hour)
		}
	}, func(t *testing.T, c *mainCluster) {
		must(t, c.SetClock(t.Context(), "n1", cluster.Clock{Offset: -2 * time.Hour}))
		time.Sleep(time.Hour)
		if len(stamps) != 4 || stamps[1] != stamps[0]+1 || stamps[2] != stamps[0]-int64(time.Hour) || stamps[3] != stamps[2]+1 {
			t.Errorf("the node read %v", stamps)
		}
	})
}

func TestMainClock(t *testing.T) {
	type reading struct {
		wall           time.Time
		slept, timeout time.Duration
	}
	readings := map[cluster.Node]reading{}
	simulateMain(t, 2, func(p cluster.Place) error {
		began := time.Now()
		ctx, cancel := context.WithDeadline(context.Background(), began.Add(3*time.Second))
		defer cancel()
		wall := <-time.After(2 * time.Second)
		slept := time.Since(began)
		<-ctx.Done()
		readings[p.Node] = reading{wall, slept, time.Since(began)}
		select {}
	}, func(t *testing.T, c *mainCluster) {
		began := time.Now().Add(-time.Second)
		must(t, c.SetClock(t.Context(), "n1", cluster.Clock{Offset: -time.Hour}))
		time.Sleep(5 * time.Second)
		for node, offset := range map[cluster.Node]time.Duration{"n1": -time.Hour, "n2": 0} {
			got := readings[node]
			if got.wall.Round(0).Sub(began).Round(time.Second) != 2*time.Second+offset || got.slept.Round(time.Second) != 2*time.Second || got.timeout.Round(time.Second) != 3*time.Second {
				t.Errorf("%s: %+v", node, got)
			}
		}
		activity, err := c.Activity(t.Context())
		must(t, err)
		if activity.Clocks["n1"].Faulted == 0 || activity.Clocks["n2"].Faulted != 0 {
			t.Errorf("clock usage %v", activity.Clocks)
		}
	})
}

// A node sees a machine of its own.
func TestMainMachine(t *testing.T) {
	simulateMain(t, 2, func(p cluster.Place) error {
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
		name, _ := os.Hostname()
		addresses, err := net.InterfaceAddrs()
		device, _ := net.InterfaceByIndex(2)
		temporary, _ := os.CreateTemp("", "x")
		r, w, _ := os.Pipe()
		fmt.Fprint(w, "piped")
		w.Close()
		piped, _ := io.ReadAll(r)
		_, proc := os.ReadFile("/proc/self/maps")
		fmt.Println(os.IsNotExist(proc), runtime.NumCPU(), name, os.Getpid(), addresses, err, device.Name, filepath.Dir(temporary.Name()) == tempDir(p.Node), string(piped))
		select {}
	}, func(t *testing.T, c *mainCluster) {
		if want := "true 4 n2 2001 [127.0.0.1/8 10.77.0.2/24] <nil> eth0 true piped\n"; !strings.HasSuffix(c.log(t, "n2"), want) {
			t.Errorf("got %q, want %q", c.log(t, "n2"), want)
		}
	})
}

func TestMainPowerLoss(t *testing.T) {
	var found []string
	paths := map[string]bool{}
	simulateMain(t, 1, func(p cluster.Place) error {
		file, err := os.OpenFile(filepath.Join(p.Data, "log"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o666)
		if err != nil {
			return err
		}
		if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
			return err
		}
		paths[p.Data] = true
		for path := range paths {
			if _, err := os.Stat(filepath.Join(path, "log")); err != nil {
				return err
			}
		}
		text, _ := io.ReadAll(file)
		found = append(found, string(text))
		fmt.Fprint(file, "s")
		if err := file.Sync(); err != nil {
			return err
		}
		fmt.Fprint(file, "u")
		defer fmt.Fprint(file, "deferred")
		select {}
	}, func(t *testing.T, c *mainCluster) {
		c.restart(t, "n1")
		must(t, c.Kill(t.Context(), "n1"))
		must(t, c.HarmDisk(t.Context(), "n1", cluster.Unsynced))
		c.restart(t, "n1")
		if got := strings.Join(found, ","); got != ",su,sus" || len(paths) != 3 {
			t.Errorf("the starts found %q in %v", got, paths)
		}
	})
}
