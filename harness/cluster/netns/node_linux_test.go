package netns

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

const (
	// longWait bounds waits for what must happen, and shortWait those for what must not.
	longWait  = 30 * time.Second
	shortWait = 100 * time.Millisecond
)

// The test binary is also the node, a client program and a harness. There is deliberately no TestMain,
// because the world must work without one.
func init() {
	if len(os.Args) < 3 {
		return
	}
	var err error
	switch os.Args[1] {
	case "test-node":
		err = serve(os.Args[2])
	case "test-client":
		var reply string
		reply, err = exchange(new(net.Dialer).DialContext, "tcp", os.Args[2], "peer", longWait)
		fmt.Print(reply)
	case "test-harness":
		err = runHarness(os.Args[2])
	case "test-forbidden":
		if err = os.WriteFile("/proc/sys/user/"+os.Args[2], []byte("0"), 0); err == nil {
			fmt.Print(World().Supports(context.Background(), cluster.CutFault))
		}
	default:
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// serve answers one line on each TCP connection, and echoes UDP datagrams.
func serve(address string) error {
	datagrams, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	go func() {
		buffer := make([]byte, 64<<10)
		for {
			if n, from, err := datagrams.ReadFrom(buffer); err == nil {
				datagrams.WriteTo(buffer[:n], from)
			}
		}
	}()
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go func() {
			defer conn.Close()
			if line, err := bufio.NewReader(conn).ReadString('\n'); err == nil {
				fmt.Fprintln(conn, answer(strings.Fields(line), conn.RemoteAddr()))
			}
		}()
	}
}

func answer(words []string, from net.Addr) any {
	switch words[0] {
	case "peer":
		return from.(*net.TCPAddr).IP
	case "whoami":
		name, _ := os.Hostname()
		return fmt.Sprint(name, " root=", os.Geteuid() == 0)
	case "year":
		return time.Now().Year()
	case "tcp", "udp": // ADDRESS TIMEOUT
		timeout, _ := time.ParseDuration(words[2])
		_, err := exchange(new(net.Dialer).DialContext, words[0], words[1], "peer "+strings.Repeat("x", 1000), timeout)
		return outcome(err)
	case "sh":
		output, _ := exec.Command("sh", "-c", strings.Join(words[1:], " ")).CombinedOutput()
		return strings.Join(strings.Fields(string(output)), " ")
	case "exit":
		os.Exit(3)
	}
	return "unknown request"
}

func outcome(err error) string {
	switch timeout, _ := errors.AsType[net.Error](err); {
	case err == nil:
		return "ok"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refused"
	case timeout != nil && timeout.Timeout():
		return "timeout"
	}
	return err.Error()
}

type dialer func(ctx context.Context, network, address string) (net.Conn, error)

func exchange(dial dialer, network, address, request string, timeout time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	conn, err := dial(ctx, network, address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(timeout))
	if _, err := io.WriteString(conn, request+"\n"); err != nil {
		return "", err
	}
	reply, err := bufio.NewReader(conn).ReadString('\n')
	return strings.TrimSpace(reply), err
}

func testSpec(logs string, nodes int, faults ...cluster.Fault) cluster.Spec {
	return cluster.Spec{Nodes: cluster.Names(nodes), Faults: faults, Logs: logs, Program: func(place cluster.Place) cluster.Program {
		return cluster.Program{Args: []string{"test-node", place.Listen}}
	}}
}

// A fixture is a cluster of test nodes.
type fixture struct {
	cluster.Cluster
	t testing.TB
}

// build skips the test on a machine that forbids the world or a fault, except in the full tier.
func build(t testing.TB, spec cluster.Spec) fixture {
	t.Helper()
	world := World()
	c, err := world.Build(t.Context(), spec)
	if err != nil && !errors.Is(err, errUnavailable) {
		t.Fatal(err)
	}
	if err == nil {
		t.Cleanup(func() { check(t, c.Close()) })
		for _, fault := range spec.Faults {
			err = errors.Join(err, world.Supports(t.Context(), fault))
		}
	}
	if err != nil {
		testtier.Missing(t, err)
	}
	return fixture{c, t}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (f fixture) dial(ctx context.Context, _, address string) (net.Conn, error) {
	return f.Dial(ctx, address)
}

// start starts the nodes, or all of them, and waits until they serve.
func (f fixture) start(nodes ...cluster.Node) fixture {
	f.t.Helper()
	if nodes == nil {
		nodes = f.Nodes()
	}
	for _, node := range nodes {
		check(f.t, f.Start(f.t.Context(), node))
	}
	for _, node := range nodes {
		await(f.t, node+" to serve", func() bool {
			_, err := exchange(f.dial, "tcp", f.Address(node), "peer", longWait)
			return err == nil
		})
	}
	return f
}

func (f fixture) expect(node cluster.Node, request, want string) {
	f.t.Helper()
	if got, err := exchange(f.dial, "tcp", f.Address(node), request, 2*longWait); got != want || err != nil {
		f.t.Errorf("%s: %s: got %q, %v; want %q", node, request, got, err, want)
	}
}

// reaches checks the outcome of one node's request to another.
func (f fixture) reaches(from, to cluster.Node, protocol, want string) {
	f.t.Helper()
	f.expect(from, fmt.Sprintf("%s %s:7000 %v", protocol, to, waitFor(want)), want)
}

func waitFor(outcome string) time.Duration {
	if outcome == "timeout" {
		return shortWait
	}
	return longWait
}

func await(t testing.TB, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(longWait); !done(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}
