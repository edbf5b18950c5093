package host

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/tcpprobe"
)

// A Host is the harness's connection to a process that runs Serve. Its methods may be called concurrently.
type Host struct {
	control *net.UnixConn
	wait    func() error
}

// New starts a command that runs Serve, as a child of this process. Its errors go to log.
func New(command Command, log *os.File) (*Host, error) {
	control, theirs, err := Pair(unix.SOCK_SEQPACKET)
	if err != nil {
		return nil, err
	}
	defer theirs.Close()
	cmd := &exec.Cmd{
		Path: command.Path, Args: command.Args, Env: command.Env, Dir: command.Dir,
		Stderr: log, ExtraFiles: []*os.File{theirs}, SysProcAttr: command.attributes(),
	}
	if err := cmd.Start(); err != nil {
		control.Close()
		return nil, err
	}
	return &Host{control: control, wait: cmd.Wait}, nil
}

// Add starts a command that runs Serve in a new network namespace, and connects that to h's bridge.
// The new host ends with h at the latest.
func (h *Host) Add(command Command, log *os.File) (*Host, error) {
	control, theirs, err := Pair(unix.SOCK_SEQPACKET)
	if err != nil {
		return nil, err
	}
	defer theirs.Close()
	process, err := h.Start(command, log, log, log, theirs)
	if err != nil {
		control.Close()
		return nil, err
	}
	added := &Host{control: control, wait: func() error { _, err := process.Wait(); return err }}
	if err := h.do(request{Attach: &process.pid}); err != nil {
		_ = added.Close() // err is the cause
		return nil, err
	}
	return added, nil
}

// Close returns when the host and all its processes have exited.
func (h *Host) Close() error {
	h.control.Close()
	return h.wait()
}

// Setup configures the host. It must be the first request.
func (h *Host) Setup(setup Setup) error { return h.do(request{Setup: &setup}) }

// Move changes the address of the host or of one of its neighbors.
func (h *Host) Move(move Move) error { return h.do(request{Move: &move}) }

func (h *Host) do(r request) error {
	conn, err := h.send(r)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = receive(json.NewDecoder(conn))
	return err
}

// send sends a request and returns the stream of its replies.
func (h *Host) send(r request, files ...*os.File) (*net.UnixConn, error) {
	conn, theirs, err := Pair(unix.SOCK_STREAM)
	if err != nil {
		return nil, err
	}
	fds := []int{int(theirs.Fd())}
	for _, file := range files {
		fds = append(fds, int(file.Fd()))
	}
	err = sendFDs(h.control, fds...)
	runtime.KeepAlive(files)
	theirs.Close()
	if err == nil {
		var encoded []byte
		if encoded, err = json.Marshal(r); err == nil {
			_, err = conn.Write(encoded)
		}
	}
	if err != nil {
		conn.Close()
		return nil, lost(err)
	}
	return conn, nil
}

func receive(replies *json.Decoder) (r reply, err error) {
	if err := replies.Decode(&r); err != nil {
		return r, lost(err)
	}
	if r.Error != "" {
		return r, remoteError{r.Error, r.Errno}
	}
	return r, nil
}

// lost does not wrap err, which callers might take for the error of their own connection.
func lost(err error) error {
	return fmt.Errorf("lost contact with the network namespace: %s", err.Error())
}

// Dial connects from the host's network namespace to an IPv4 address and port.
func (h *Host) Dial(ctx context.Context, address string) (net.Conn, error) {
	dialer := h.dialer()
	return dialer.DialContext(ctx, "tcp4", address)
}

// Probe returns the error that Dial would, but the server sees no connection.
func (h *Host) Probe(ctx context.Context, address string) error {
	return tcpprobe.Probe(ctx, h.dialer(), "tcp4", address)
}

func (h *Host) dialer() net.Dialer {
	// A socket stays in the namespace where it was created. Swapping it in before the connect
	// keeps the deadlines and errors of package net.
	return net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		socket, err := h.socket()
		if err != nil {
			return err
		}
		defer unix.Close(socket)
		if failed := raw.Control(func(fd uintptr) { err = unix.Dup3(socket, int(fd), unix.O_CLOEXEC) }); failed != nil {
			return failed
		}
		return os.NewSyscallError("dup3", err)
	}}
}

func (h *Host) socket() (int, error) {
	conn, err := h.send(request{Socket: true})
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	fds, err := receiveFDs(conn)
	if err != nil {
		return 0, lost(err)
	}
	return fds[0], nil
}

// A Process is a program that a host has started.
type Process struct {
	pid     int // in the host's PID namespace
	conn    *net.UnixConn
	replies *json.Decoder
}

// Start starts a command with files as its descriptors 0, 1, 2 and so on. The caller must call Wait.
func (h *Host) Start(command Command, files ...*os.File) (*Process, error) {
	conn, err := h.send(request{Start: &command}, files...)
	if err != nil {
		return nil, err
	}
	replies := json.NewDecoder(conn)
	started, err := receive(replies)
	if err != nil {
		conn.Close()
		return nil, err
	}
	return &Process{pid: started.PID, conn: conn, replies: replies}, nil
}

// Kill sends SIGKILL to the process and its group, unless it has exited.
func (p *Process) Kill() { _ = p.conn.CloseWrite() }

// Wait returns the process's status once it has exited. It may be called once.
func (p *Process) Wait() (syscall.WaitStatus, error) {
	defer p.conn.Close()
	exited, err := receive(p.replies)
	return exited.Status, err
}
