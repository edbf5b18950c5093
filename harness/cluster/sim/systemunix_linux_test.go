package sim

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// onNode runs a test within a node's process.
func onNode(t *testing.T, test func() error) {
	t.Helper()
	err := errors.New("the test did not finish")
	simulateMain(t, 1, func(cluster.Place) error { err = test(); select {} }, func(t *testing.T, _ *mainCluster) { must(t, err) })
}

// greetOnce sends "hello" to the next connection.
func greetOnce(listener net.Listener) {
	if conn, err := listener.Accept(); err == nil {
		fmt.Fprint(conn, "hello")
		conn.Close()
	}
}

func wantGreeting(conn io.Reader) error {
	if text, err := io.ReadAll(conn); string(text) != "hello" || err != nil {
		return fmt.Errorf("read %q, %v", text, err)
	}
	return nil
}

func TestMainUnixStream(t *testing.T) {
	for _, name := range []string{"admin.sock", "@abstract", ""} {
		onNode(t, func() error {
			listener, err := net.Listen("unix", name)
			if err != nil {
				return err
			}
			bound := listener.Addr().String()
			go greetOnce(listener)
			time.Sleep(time.Millisecond)
			conn, err := net.Dial("unix", bound)
			if err != nil {
				return err
			}
			if peer := conn.RemoteAddr().String(); peer != bound || name != "" && bound != name {
				t.Errorf("%q is bound to %q, and the client sees %q", name, bound, peer)
			}
			if _, err := net.Listen("unix", bound); !errors.Is(err, unix.EADDRINUSE) {
				t.Errorf("%q: a second bind returned %v", name, err)
			}
			return wantGreeting(conn)
		})
	}
}

func TestMainUnixSocketFileSurvivesKill(t *testing.T) {
	var got []string
	simulateMain(t, 1, func(cluster.Place) error {
		_, dial := net.Dial("unix", "sock")
		_, abstract := net.Listen("unix", "@name")
		_, listen := net.Listen("unix", "sock")
		info, err := os.Stat("sock")
		if err != nil {
			return err
		}
		got = append(got, fmt.Sprint(errors.Unwrap(dial), ", ", abstract, ", ", errors.Unwrap(listen), ", ", info.Mode().Type() == os.ModeSocket))
		if err := os.Remove("sock"); err != nil {
			return err
		}
		if _, err := net.Listen("unix", "sock"); err != nil {
			return err
		}
		select {}
	}, func(t *testing.T, c *mainCluster) {
		c.restart(t, "n1")
		want := []string{"connect: no such file or directory, <nil>, <nil>, true", "connect: connection refused, <nil>, bind: address already in use, true"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestMainUnixSocketsArePrivate(t *testing.T) {
	var abstract, path error
	simulateMain(t, 2, func(p cluster.Place) error {
		if p.Node == "n1" {
			_, abstract = net.Listen("unix", "@name")
			_, path = net.Listen("unix", os.TempDir()+"/sock")
		} else {
			time.Sleep(100 * time.Millisecond)
			if abstract == nil && path == nil {
				_, abstract = net.Dial("unix", "@name")
				_, path = net.Dial("unix", tempDir("n1")+"/sock")
			}
		}
		select {}
	}, func(t *testing.T, _ *mainCluster) {
		if !errors.Is(abstract, unix.ECONNREFUSED) || !errors.Is(path, unix.ENOENT) {
			t.Errorf("got the errors %v and %v", abstract, path)
		}
	})
}

func TestMainUnixDatagrams(t *testing.T) {
	onNode(t, func() error {
		server, err := net.ListenPacket("unixgram", "server")
		if err != nil {
			return err
		}
		client, err := net.DialUnix("unixgram", &net.UnixAddr{Name: "@client"}, &net.UnixAddr{Name: "server"})
		if err != nil {
			return err
		}
		time.AfterFunc(time.Millisecond, func() {
			fmt.Fprint(client, "one")
			fmt.Fprint(client, "two")
		})
		buffer := make([]byte, 10)
		for _, want := range []string{"one", "two"} {
			if n, from, err := server.ReadFrom(buffer); err != nil || string(buffer[:n]) != want || from.String() != "@client" {
				return fmt.Errorf("read %q from %v, %v", buffer[:n], from, err)
			}
		}
		if _, err := net.Dial("unix", "server"); !errors.Is(err, unix.EPROTOTYPE) {
			t.Errorf("connecting a stream returned %v", err)
		}
		server.Close()
		if _, err := client.Write(buffer); !errors.Is(err, unix.ECONNREFUSED) {
			t.Errorf("writing to a closed socket returned %v", err)
		}
		return nil
	})
}

func TestMainSocketpair(t *testing.T) {
	onNode(t, func() error {
		pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
		if err != nil {
			return err
		}
		peer, err := unix.GetsockoptUcred(pair[0], unix.SOL_SOCKET, unix.SO_PEERCRED)
		if err != nil || int(peer.Pid) != os.Getpid() || int(peer.Uid) != os.Getuid() {
			return fmt.Errorf("the peer is %+v, %v", peer, err)
		}
		time.AfterFunc(time.Millisecond, func() {
			_, _ = unix.Write(pair[0], []byte("hello"))
			unix.Close(pair[0])
		})
		return wantGreeting(os.NewFile(uintptr(pair[1]), "far"))
	})
}

func TestMainDuplicatedListener(t *testing.T) {
	onNode(t, func() error {
		const address = "127.0.0.1:9000"
		first, err := net.Listen("tcp", address)
		if err != nil {
			return err
		}
		raw, err := first.(*net.TCPListener).SyscallConn()
		if err != nil {
			return err
		}
		var second int
		if failed := raw.Control(func(fd uintptr) { second, err = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) }); failed != nil || err != nil {
			return errors.Join(failed, err)
		}
		first.Close()
		if err := unix.SetNonblock(second, false); err != nil {
			return err
		}
		go func() {
			if fd, _, err := unix.Accept(second); err == nil {
				_, _ = unix.Write(fd, []byte("hello"))
				unix.Close(fd)
			}
		}()
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		if err := wantGreeting(conn); err != nil {
			return err
		}
		unix.Close(second)
		_, err = net.Listen("tcp", address)
		return err
	})
}
