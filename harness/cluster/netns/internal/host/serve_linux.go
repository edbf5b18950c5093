package host

import (
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// Serve answers the harness until that closes the connection or dies. It returns when no other
// process is left in the PID namespace.
func Serve() error {
	if os.Getpid() != 1 {
		return errors.New("not the first process of a PID namespace")
	}
	control, err := unixConn(controlFD)
	if err != nil {
		return err
	}
	s := &server{running: map[int]chan<- syscall.WaitStatus{}}
	exits := make(chan os.Signal, 1)
	signal.Notify(exits, syscall.SIGCHLD)
	go func() {
		for range exits {
			s.reap()
		}
	}()
	for {
		fds, err := receiveFDs(control)
		if err == nil {
			go s.answer(fds[0], fds[1:])
		} else if !errors.Is(err, errNoFiles) {
			break
		}
	}
	s.mu.Lock() // for good, so that nothing else starts
	_ = syscall.Kill(-1, syscall.SIGKILL)
	for {
		if _, err := syscall.Wait4(-1, nil, 0, nil); errors.Is(err, syscall.ECHILD) {
			return nil
		}
	}
}

type server struct {
	mu      sync.Mutex // held while starting, signalling and reaping, so that no PID is stale
	running map[int]chan<- syscall.WaitStatus
}

// reap collects the children that have exited, including orphans.
func (s *server) reap() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, syscall.WNOHANG, nil)
		if pid <= 0 && !errors.Is(err, syscall.EINTR) {
			return
		}
		if exited := s.running[pid]; exited != nil {
			delete(s.running, pid)
			exited <- status
		}
	}
}

// answer serves one request. The harness notices a failure to reply as the end of the stream.
func (s *server) answer(stream int, files []int) {
	closeFiles := sync.OnceFunc(func() { closeAll(files) })
	defer closeFiles()
	conn, err := unixConn(stream)
	if err != nil {
		return
	}
	defer conn.Close()
	var r request
	if json.NewDecoder(conn).Decode(&r) != nil {
		return
	}
	switch {
	case r.Setup != nil:
		send(conn, failure(r.Setup.apply()))
	case r.Move != nil:
		send(conn, failure(r.Move.apply()))
	case r.Attach != nil:
		send(conn, failure(attach(*r.Attach)))
	case r.Socket:
		if socket, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0); err == nil {
			_ = sendFDs(conn, socket)
			unix.Close(socket)
		}
	case r.Start != nil:
		pid, exited, err := s.start(*r.Start, files)
		closeFiles()
		if err != nil {
			send(conn, failure(err))
			return
		}
		send(conn, reply{PID: pid})
		go func() {
			_, _ = io.Copy(io.Discard, conn) // until Process.Kill
			s.kill(pid)
		}()
		send(conn, reply{Status: <-exited})
	}
}

func send(conn net.Conn, r reply) { _ = json.NewEncoder(conn).Encode(r) }

func (s *server) start(c Command, files []int) (int, <-chan syscall.WaitStatus, error) {
	attributes := &syscall.ProcAttr{Dir: c.Dir, Env: c.Env, Sys: c.attributes()}
	for _, fd := range files {
		attributes.Files = append(attributes.Files, uintptr(fd))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	pid, err := syscall.ForkExec(c.Path, c.Args, attributes)
	if err != nil {
		return 0, nil, &os.PathError{Op: "fork/exec", Path: c.Path, Err: err}
	}
	exited := make(chan syscall.WaitStatus, 1)
	s.running[pid] = exited
	return pid, exited, nil
}

func (s *server) kill(pid int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running[pid] != nil {
		_ = syscall.Kill(-pid, syscall.SIGKILL)
	}
}
