package redis

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	goredis "github.com/redis/go-redis/v9"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
)

// alone is a node of this machine, without a world.
type alone struct {
	*testing.T
	system *system
	place  cluster.Place
	log    *os.File
	shell  *exec.Cmd
	ended  chan error // with the shell
}

func newAlone(t *testing.T) *alone {
	nodetest.Installed(t, []string{"redis-server", "redis-cli", "pgrep"})
	n := &alone{T: t, system: &system{}, place: cluster.Place{
		Node: "n1", Data: t.TempDir(), Peers: map[cluster.Node]string{"n1": ""}, Ports: map[string]cluster.Port{}, Public: map[cluster.Node]map[string]string{"n1": {}},
	}}
	// Its node never starts: it holds ports, so that nobody has them while ours is down.
	holder, err := process.World().Build(t.Context(), cluster.Spec{
		Nodes: cluster.Names(1), Ports: []string{serverPort, sentinelPort}, Program: func(cluster.Place) cluster.Program { return cluster.Program{} }, Logs: t.TempDir(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { holder.Close() })
	for _, name := range []string{serverPort, sentinelPort} {
		address := holder.PortAddress("n1", name)
		n.place.Ports[name] = cluster.Port{Listen: address, Public: address}
		n.place.Public["n1"][name] = address
	}
	if n.log, err = os.Create(filepath.Join(t.TempDir(), "log")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		n.kill()
		if t.Failed() {
			t.Log(n.words())
		}
		n.log.Close()
	})
	return n
}

// words are what the node has logged.
func (n *alone) words() string {
	text, _ := os.ReadFile(n.log.Name())
	return string(text)
}

func (n *alone) start() {
	n.Helper()
	program := n.system.program(n.place)
	n.shell = exec.Command(program.Path, program.Args...)
	n.shell.Stderr = n.log
	n.shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := n.shell.Start(); err != nil {
		n.Fatal(err)
	}
	n.ended = make(chan error, 1)
	go func() { n.ended <- n.shell.Wait() }()
}

// kill ends all of the node's processes.
func (n *alone) kill() {
	if n.shell == nil {
		return
	}
	syscall.Kill(-n.shell.Process.Pid, syscall.SIGKILL)
	<-n.ended
	n.shell = nil
}

// process returns the number of the node's process that has this name.
func (n *alone) process(name string) (int, error) {
	numbers, err := exec.Command("pgrep", "-x", "-g", fmt.Sprint(n.shell.Process.Pid), name).Output()
	if err != nil {
		return 0, fmt.Errorf("no process %s: %w", name, err)
	}
	var number int
	_, err = fmt.Sscan(string(numbers), &number)
	return number, err
}

func (n *alone) ping(port string) error {
	server := goredis.NewClient(connection(n.place.Ports[port].Listen))
	defer server.Close()
	ctx, cancel := context.WithTimeout(n.Context(), time.Second)
	defer cancel()
	return server.Ping(ctx).Err()
}

func (n *alone) serves() {
	n.Helper()
	for _, port := range []string{serverPort, sentinelPort} {
		nodetest.Eventually(n.T, func(context.Context) error { return n.ping(port) })
	}
}

func TestNodeRunsServerAndSentinel(t *testing.T) {
	t.Parallel()
	n := newAlone(t)
	n.start()
	n.serves()
	nodetest.Eventually(n.T, func(context.Context) error { // the tuned periods arrive
		sentinel := goredis.NewClient(connection(n.place.Ports[sentinelPort].Listen))
		defer sentinel.Close()
		periods, err := sentinel.Do(t.Context(), "SENTINEL", "DEBUG").StringSlice()
		if text := strings.Join(periods, " "); err == nil && !strings.Contains(text, "PUBLISH-PERIOD 500") {
			err = fmt.Errorf("periods are %s", text)
		}
		return err
	})

	// What they have learnt survives.
	server := goredis.NewClient(connection(n.place.Ports[serverPort].Listen))
	defer server.Close()
	if err := server.Do(t.Context(), "REPLICAOF", "127.0.0.1", "1").Err(); err != nil {
		t.Fatal(err)
	}
	if err := server.Do(t.Context(), "CONFIG", "REWRITE").Err(); err != nil {
		t.Fatal(err)
	}
	n.kill()
	n.start()
	n.serves()
	if told, err := ask(t.Context(), server, 1); told.isPrimary || told.host != "127.0.0.1" || err != nil {
		t.Errorf("restarted, it is %+v, %v", told, err)
	}
	logsIn(t, server, n.place.Ports[serverPort].Listen)

	pid, err := n.process("redis-server")
	if err != nil {
		t.Fatal(err)
	}
	syscall.Kill(pid, syscall.SIGKILL)
	nodetest.Eventually(n.T, func(context.Context) error {
		if err := n.ping(serverPort); err == nil {
			return fmt.Errorf("the server was killed, and answers")
		}
		return nil
	})
	if _, err := n.process("redis-sentinel"); err != nil {
		t.Error(err)
	}
	nodetest.Eventually(n.T, func(context.Context) error { return n.ping(sentinelPort) }) // it does not go with its server
}

// in is a cluster of which only the ports of one node are known.
type in struct {
	cluster.Cluster
	place cluster.Place
}

func (c in) PortAddress(_ cluster.Node, port string) string { return c.place.Ports[port].Listen }

// A node that has been promoted while it joined stays the primary, and its sentinel gets the settings
// that it lacks, as the one who joined was interrupted.
func TestJoinGoesOn(t *testing.T) {
	t.Parallel()
	n := newAlone(t)
	n.start()
	n.serves()
	c := in{place: n.place}
	host, port := splitHostPort(n.place.Ports[serverPort].Listen)
	known := view{primary: "n1", host: host, port: port}
	if err := n.system.follow(t.Context(), c, "n1", known); err != nil {
		t.Error(err)
	}
	server := goredis.NewClient(connection(n.place.Ports[serverPort].Listen))
	defer server.Close()
	if told, err := ask(t.Context(), server, 1); !told.isPrimary || err != nil {
		t.Errorf("it is %+v, %v", told, err)
	}

	sentinel := sentinelOf(c, "n1")
	defer sentinel.Close()
	const setting = "down-after-milliseconds"
	if err := sentinel.Set(t.Context(), primaryName, setting, "30000").Err(); err != nil {
		t.Fatal(err)
	}
	if err := n.system.watch(t.Context(), c, "n1", known); err != nil {
		t.Error(err)
	}
	if watched, err := sentinel.Master(t.Context(), primaryName).Result(); watched[setting] != tunedTimes.sentinel[setting] {
		t.Errorf("%s is %s, %v", setting, watched[setting], err)
	}
}

func TestNodeEndsWithItsServer(t *testing.T) {
	t.Parallel()
	n := newAlone(t)
	if err := os.WriteFile(filepath.Join(n.place.Data, "server.conf"), []byte("no-such-setting 1\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	n.start()
	select {
	case err := <-n.ended:
		n.ended <- err
		if err == nil || !strings.Contains(n.words(), "no-such-setting") {
			t.Errorf("ended with %v", err)
		}
	case <-time.After(nodetest.Patience):
		t.Error("goes on without a server")
	}
}

// logsIn has the server want a password for a while. Who does not tell it is certainly refused.
func logsIn(t *testing.T, server *goredis.Client, address string) {
	t.Helper()
	if err := server.ConfigSet(t.Context(), "requirepass", "secret").Err(); err != nil {
		t.Fatal(err)
	}
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	for login, refused := range map[string]bool{":secret@": false, "default:secret@": false, "": true, ":guess@": true} {
		client := Connect(dial, login+address)
		defer client.Close()
		if _, err := Outcome(client.Do(t.Context(), "GET", "k").Result()); harness.IsDefinite(err) != refused || !refused && err != nil {
			t.Errorf("%q: %v", login, err)
		}
	}
	if err := server.ConfigSet(t.Context(), "requirepass", "").Err(); err != nil {
		t.Fatal(err)
	}
}
