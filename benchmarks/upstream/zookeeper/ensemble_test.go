//go:build linux

package zookeeper

import (
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
)

// timeout bounds the waits for steps that must succeed. It is far longer than any of them takes.
const timeout = 2 * time.Minute

// sessionTimeout outlasts the test, because the expiry of a session is a transaction.
const sessionTimeout = time.Hour

const logConfiguration = `log4j.rootLogger=WARN, out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.layout=org.apache.log4j.SimpleLayout
`

type server struct {
	t       *testing.T
	dir     string // holds the configuration, the output and the directory "data"
	address string // for clients
	process *os.Process
	exited  chan struct{}
}

// newEnsemble configures three servers with the timeouts of ZooKeeper's sample configuration. It starts none.
func newEnsemble(t *testing.T) []*server {
	t.Helper()
	const size = 3
	ports := freePorts(t, 3*size)
	clientPorts, peerPorts, electionPorts := ports[:size], ports[size:2*size], ports[2*size:]
	shared := []string{
		"tickTime=2000", "initLimit=10", "syncLimit=5",
		fmt.Sprint("maxSessionTimeout=", sessionTimeout.Milliseconds()),
		"preAllocSize=1024", "admin.enableServer=false", "clientPortAddress=127.0.0.1",
	}
	for i := range size {
		shared = append(shared, fmt.Sprintf("server.%d=127.0.0.1:%d:%d", i+1, peerPorts[i], electionPorts[i]))
	}
	var servers []*server
	for i, port := range clientPorts {
		s := &server{t: t, dir: t.TempDir(), address: fmt.Sprint("127.0.0.1:", port)}
		must(t, os.Mkdir(s.path("data"), 0o700))
		s.write("data/myid", fmt.Sprint(i+1))
		s.write("zoo.cfg", fmt.Sprintf("%s\ndataDir=%s\nclientPort=%d\n", strings.Join(shared, "\n"), s.path("data"), port))
		s.write("log4j.properties", logConfiguration)
		s.write("output", "")
		t.Cleanup(func() {
			if t.Failed() {
				t.Logf("output of server %d:\n%s", i+1, s.read("output"))
			}
		})
		servers = append(servers, s)
	}
	return servers
}

// start starts the server, under the given command if there is one.
func (s *server) start(wrapper ...string) {
	s.t.Helper()
	args := append(wrapper, "java", "-cp", classPath(), "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
		"-XX:-UsePerfData", "-Dlog4j.configuration=file:"+s.path("log4j.properties"),
		"org.apache.zookeeper.server.quorum.QuorumPeerMain", s.path("zoo.cfg"))
	output, err := os.OpenFile(s.path("output"), os.O_WRONLY|os.O_APPEND, 0)
	must(s.t, err)
	defer output.Close()
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(s.t, cmd.Start())
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		_ = cmd.Wait() // A server ends by SIGKILL.
	}()
	s.process, s.exited = cmd.Process, exited
	s.t.Cleanup(s.kill)
}

func classPath() string {
	if path := os.Getenv("CLASSPATH"); path != "" {
		return path
	}
	var jars []string
	for name := range strings.FieldsSeq(`zookeeper zookeeper-jute log4j-1.2 slf4j-api slf4j-log4j12 commons-io
		metrics-core snappy-java netty-buffer netty-common netty-handler netty-transport`) {
		jars = append(jars, "/usr/share/java/"+name+".jar")
	}
	return strings.Join(jars, ":")
}

// kill returns when the server has exited.
func (s *server) kill() {
	_ = s.process.Kill() // It may have exited already.
	<-s.exited
}

func (s *server) hasExited() bool {
	select {
	case <-s.exited:
		return true
	default:
		return false
	}
}

// waitForMode waits until the server serves clients as a "leader" or a "follower".
func (s *server) waitForMode(mode string) {
	s.t.Helper()
	waitUntil(s.t, "the server is a "+mode, func() bool {
		if s.hasExited() {
			s.t.Fatal("the server has exited")
		}
		conn, err := net.Dial("tcp", s.address)
		if err != nil {
			return false
		}
		defer conn.Close()
		must(s.t, conn.SetDeadline(time.Now().Add(timeout)))
		if _, err := io.WriteString(conn, "srvr"); err != nil {
			return false
		}
		status, err := io.ReadAll(conn)
		return err == nil && strings.Contains(string(status), "Mode: "+mode)
	})
}

// connect returns a client that talks only to s.
func (s *server) connect() *zk.Conn {
	s.t.Helper()
	client, _, err := zk.Connect([]string{s.address}, sessionTimeout, zk.WithLogger(log.New(io.Discard, "", 0)))
	must(s.t, err)
	s.t.Cleanup(client.Close)
	return client
}

func (s *server) path(name string) string { return filepath.Join(s.dir, name) }

func (s *server) read(name string) string {
	s.t.Helper()
	content, err := os.ReadFile(s.path(name))
	must(s.t, err)
	return string(content)
}

func (s *server) write(name, content string) {
	s.t.Helper()
	must(s.t, os.WriteFile(s.path(name), []byte(content), 0o600))
}

// freePorts returns distinct loopback ports that were free during the call.
func freePorts(t *testing.T, count int) []int {
	t.Helper()
	var ports []int
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		defer listener.Close()
		ports = append(ports, listener.Addr().(*net.TCPAddr).Port)
	}
	return ports
}

func waitUntil(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(timeout); !done(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited %v until %s", timeout, what)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
