package kubernetes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
)

func TestMain(m *testing.M) {
	Main()
	os.Exit(m.Run())
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// inside is this binary in the role that it has in a pod.
func inside(t *testing.T, role string) *exec.Cmd {
	own, err := os.Executable()
	must(t, err)
	return exec.Command(own, agent.PodRole, role)
}

// A supervised program ends as a container does.
func TestSupervise(t *testing.T) {
	for _, test := range []struct {
		script, want, said string
		status             int
	}{
		{script: "echo $GREETING; exit 3", said: "hello\n", status: 3},
		{script: "kill -SEGV $$", status: 128 + int(syscall.SIGSEGV)},
		{script: "cat conf/x; pwd", said: "content"},
		{script: "sleep 1000 & echo $!", status: 0}, // whose end is waited for
	} {
		dir := t.TempDir()
		var stdout, stderr bytes.Buffer
		supervisor := inside(t, "supervise")
		supervisor.Stdout, supervisor.Stderr = &stdout, &stderr
		stdin, err := supervisor.StdinPipe()
		must(t, err)
		must(t, supervisor.Start())
		must(t, json.NewEncoder(stdin).Encode(order{
			Command: []string{"sh", "-c", test.script}, Env: []string{"GREETING=hello"}, Dir: dir,
			Files: map[string][]byte{filepath.Join(dir, "conf/x"): []byte("content")},
		}))
		err = supervisor.Wait()
		if got := supervisor.ProcessState.ExitCode(); got != test.status {
			t.Errorf("%s: status %d, %v: %s", test.script, got, err, &stderr)
		}
		if said := stdout.String(); !strings.HasPrefix(said, string(begun)+test.said) {
			t.Errorf("%s: said %q", test.script, said)
		}
	}
}

// What cannot be started is told before anything is said to have begun.
func TestSuperviseNothing(t *testing.T) {
	supervisor := inside(t, "supervise")
	supervisor.Stdin = strings.NewReader(`{"Command": ["no-such-program"]}`)
	said, err := supervisor.CombinedOutput()
	if err == nil || !strings.Contains(string(said), "no-such-program") || said[0] == begun {
		t.Errorf("%v: %s", err, said)
	}
}

// A relay carries connections as if they were direct ones.
func TestRelay(t *testing.T) {
	echo, err := net.Listen("tcp4", "127.0.0.1:0")
	must(t, err)
	defer echo.Close()
	go func() {
		for {
			conn, err := echo.Accept()
			if err != nil {
				return
			}
			go func() {
				io.Copy(conn, conn)
				conn.Close()
			}()
		}
	}()
	w := newWay(func(context.Context) (net.Conn, error) {
		relay := inside(t, "relay")
		relay.Stderr = os.Stderr
		in, err1 := relay.StdinPipe()
		out, err2 := relay.StdoutPipe()
		return pipe{out, in, func() error { return errors.Join(in.Close(), relay.Wait()) }}, errors.Join(err1, err2, relay.Start())
	})
	defer w.Close()
	address, err := w.lead(echo.Addr().String())
	must(t, err)
	var clients sync.WaitGroup
	for i := range 50 {
		clients.Go(func() {
			conn, err := net.Dial("tcp4", address)
			if err != nil {
				t.Error(err)
				return
			}
			defer conn.Close()
			sent := bytes.Repeat([]byte{byte(i)}, 1<<(i%20)) // up to half a megabyte
			go func() {
				conn.Write(sent)
				conn.(*net.TCPConn).CloseWrite()
			}()
			if got, err := io.ReadAll(conn); err != nil || !bytes.Equal(got, sent) {
				t.Errorf("%d of %d bytes came back: %v", len(got), len(sent), err)
			}
		})
	}
	clients.Wait()
	nowhere, err := w.lead("127.0.0.1:1") // a port that no other process is given
	must(t, err)
	conn, err := net.Dial("tcp4", nowhere)
	if err == nil {
		_, err = conn.Read(make([]byte, 1))
		conn.Close()
	}
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("where nobody serves: %v, want a reset", err)
	}
}
