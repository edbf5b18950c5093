package netns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

func TestNodesAreSeparateHosts(t *testing.T) {
	f := build(t, testSpec(t.TempDir(), 2)).start()
	f.expect("n1", "whoami", "n1 root=false")
	f.expect("n2", "whoami", "n2 root=false")
	f.expect("n2", "sh cat /proc/[0-9]*/cmdline | tr '\\0' ' ' | grep -o 'test-node 1[0-9.]*:7000'", "test-node 10.77.0.2:7000")
	f.expect("n1", "sh grep -c eth0 /proc/net/if_inet6 2>/dev/null | tr -d 0", "") // IPv6 would evade faults
	f.expect("n1", "sh tail -n 1 /etc/nsswitch.conf", "hosts: files dns")

	for _, address := range []string{"n2:7000", "10.77.0.2:7000"} {
		if got, err := exchange(f.dial, "tcp", address, "whoami", longWait); got != "n2 root=false" {
			t.Errorf("Dial(%s) reached %q, %v", address, got, err)
		}
	}
	onHost, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer onHost.Close()
	if _, err := f.Dial(t.Context(), onHost.Addr().String()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("Dial of a port of the machine returned %v, want a refusal inside the cluster", err)
	}
	if _, err := f.Dial(t.Context(), "n9:7000"); err == nil || !strings.Contains(err.Error(), "no such node") {
		t.Errorf("Dial of an unknown name returned %v", err)
	}
}

func TestLinkFaults(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	const delay = 60 * time.Millisecond
	f := build(t, testSpec(t.TempDir(), 3, cluster.CutFault, cluster.DelayFault, cluster.RateFault, cluster.LossFault)).start()
	link := cluster.Link{From: "n1", To: "n2"}
	before, err := f.Cluster.(worlds.Metered).Activity(t.Context())
	check(t, err)
	for _, test := range []struct {
		condition cluster.Condition
		tcp, udp  string
		atLeast   time.Duration
	}{
		{cluster.Condition{Cut: cluster.Silent}, "timeout", "timeout", 0},
		{cluster.Condition{Cut: cluster.Reset}, "refused", "timeout", 0},
		{cluster.Condition{Loss: 1}, "timeout", "timeout", 0},
		{cluster.Condition{Delay: delay}, "ok", "ok", delay},
		{cluster.Condition{BytesPerSecond: 16_000}, "ok", "ok", delay}, // a request has 1,000 bytes
		{cluster.Condition{}, "ok", "ok", 0},
	} {
		check(t, f.SetLinks(t.Context(), []cluster.Link{link}, test.condition))
		for protocol, want := range map[string]string{"tcp": test.tcp, "udp": test.udp} {
			began := time.Now()
			f.reaches("n1", "n2", protocol, want)
			if took := time.Since(began); took < test.atLeast {
				t.Errorf("%+v: %s took %v, want at least %v", test.condition, protocol, took, test.atLeast)
			}
			f.reaches("n3", "n2", protocol, "ok")
		}
	}
	after, err := f.Cluster.(worlds.Metered).Activity(t.Context())
	check(t, err)
	if whole := after.Links[cluster.Link{From: "n3", To: "n2"}]; after.Links[link].Faulted <= before.Links[link].Faulted || whole.Total == 0 || whole.Faulted != 0 {
		t.Errorf("the packet counts are %+v", after.Links)
	}
}

func TestLifecycle(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	spec, exits := testSpec(t.TempDir(), 1, cluster.SignalFault), make(chan string, 8)
	spec.Exited = func(node cluster.Node, status string) { exits <- node + ": " + status }
	f, ctx := build(t, spec), t.Context()
	expect := func(want string) {
		t.Helper()
		for name, dial := range map[string]dialer{"Dial": f.dial, "the loopback port": new(net.Dialer).DialContext} {
			if _, err := exchange(dial, "tcp", f.Address("n1"), "peer", waitFor(want)); outcome(err) != want {
				t.Errorf("%s: got %v, want %s", name, err, want)
			}
		}
	}
	expect("refused")
	f.start()
	expect("ok")
	check(t, f.Pause(ctx, "n1"))
	expect("timeout")
	check(t, f.Resume(ctx, "n1"))

	const sleepers = "sh cat /proc/[0-9]*/comm 2>/dev/null | grep -c sleep"
	sleep := func() {
		f.expect("n1", "sh setsid sleep 600 >/dev/null 2>&1 & until grep -qs sleep /proc/[0-9]*/comm; do :; done", "")
	}
	sleep()
	check(t, f.Signal(ctx, "n1", "sleep", syscall.SIGKILL))
	expect("ok")
	check(t, f.Kill(ctx, "n1"))
	expect("refused")

	f.start()
	sleep()
	_, _ = exchange(f.dial, "tcp", f.Address("n1"), "exit", longWait) // there is no reply
	if got := <-exits; got != "n1: exit status 3" || f.State("n1") != cluster.Exited {
		t.Errorf("the first exit is %q and the state %s, want status 3", got, f.State("n1"))
	}
	expect("refused")
	f.start().expect("n1", sleepers, "0")
}

func TestClockAndDiskFaults(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	faults := []cluster.Fault{cluster.DiskFault}
	if runtime.GOARCH == "amd64" || runtime.GOARCH == "arm64" {
		faults = append(faults, cluster.ClockFault)
	}
	f, ctx := build(t, testSpec(t.TempDir(), 2, faults...)).start(), t.Context()
	now := time.Now().AddDate(0, 0, 1)
	future := time.Date(now.Year()+2, 6, 1, 0, 0, 0, 0, time.UTC)
	if len(faults) > 1 {
		check(t, f.SetClock(ctx, "n1", cluster.Clock{Offset: time.Until(future)}))
		f.expect("n1", "year", fmt.Sprint(future.Year()))
		f.expect("n2", fmt.Sprintf("sh [ $(date +%%Y) -le %d ] && echo right", now.Year()), "right")
	}
	f.expect("n1", "sh echo kept >a && sync a && echo lost >b && [ -O a ] && cat a b", "kept lost")
	check(t, f.Kill(ctx, "n1"))
	check(t, f.HarmDisk(ctx, "n1", cluster.Unsynced))
	f.start("n1").expect("n1", "sh cat *", "kept")
	if len(faults) > 1 {
		f.expect("n1", "year", fmt.Sprint(future.Year()))
	}
	copied := t.TempDir()
	check(t, f.Collect(ctx, "n1", copied))
	if content, err := os.ReadFile(filepath.Join(copied, "a")); string(content) != "kept\n" {
		t.Errorf("collected %q, %v", content, err)
	}
	activity, err := f.Cluster.(worlds.Metered).Activity(ctx)
	if err != nil || activity.Disks["n1"].Syncs == 0 || activity.Disks["n2"].Writes != 0 {
		t.Errorf("the disk activity is %+v, %v", activity.Disks, err)
	}
}

func TestClientLinks(t *testing.T) {
	f := build(t, testSpec(t.TempDir(), 1, cluster.ClientFault)).start()
	client := func(ctx context.Context, _, address string) (net.Conn, error) {
		return f.Dial(runenv.MarkClient(ctx), address)
	}
	program := func(address string) string {
		self, err := os.Executable()
		check(t, err)
		var output strings.Builder
		cmd := exec.Command(self, "test-client", "n1:7000")
		cmd.Stdout, cmd.Stderr = &output, &output
		_, wait, err := NetworkOf(address).Start(cmd)
		check(t, err)
		err = wait()
		return fmt.Sprint(output.String(), " ", err)
	}
	if got := program(f.ClientAddress("n1", "")); got != "10.77.0.253 <nil>" {
		t.Errorf("a client program got %q", got)
	}
	check(t, f.SetLinks(t.Context(), []cluster.Link{{From: cluster.Clients, To: "n1"}}, cluster.Condition{Cut: cluster.Reset}))
	for _, address := range []string{f.ClientAddress("n1", ""), "n1:7000"} {
		if _, err := exchange(client, "tcp", address, "peer", longWait); outcome(err) != "refused" {
			t.Errorf("a client at %s got %v despite the cut", address, err)
		}
	}
	if got := program(f.ClientAddress("n1", "")); !strings.HasSuffix(got, "connection refused\n exit status 1") {
		t.Errorf("a client program got %q despite the cut", got)
	}
	if got := program(f.Address("n1")); got != "10.77.0.254 <nil>" {
		t.Errorf("a program of the harness got %q", got)
	}
}

func BenchmarkBuildFiveNodes(b *testing.B) {
	for b.Loop() {
		f := build(b, testSpec(b.TempDir(), 5, cluster.CutFault))
		b.StopTimer()
		check(b, f.Close())
		b.StartTimer()
	}
}

// BenchmarkPartition measures the time until two of five nodes are cut off in both directions.
func BenchmarkPartition(b *testing.B) {
	f := build(b, testSpec(b.TempDir(), 5, cluster.CutFault)).start()
	_, err := f.Cluster.(worlds.Metered).Activity(b.Context()) // as in a trial, the agents count packets
	check(b, err)
	var links []cluster.Link
	for _, from := range f.Nodes()[:2] {
		for _, to := range f.Nodes()[2:] {
			links = append(links, cluster.Link{From: from, To: to}, cluster.Link{From: to, To: from})
		}
	}
	for b.Loop() {
		check(b, f.SetLinks(b.Context(), links, cluster.Condition{Cut: cluster.Silent}))
		b.StopTimer()
		check(b, f.SetLinks(b.Context(), links, cluster.Condition{}))
		b.StartTimer()
	}
}
