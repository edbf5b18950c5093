package netns

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/netns/internal/host"
	"github.com/rashomon-io/rashomon/internal/node/commands"
)

// A Network is a place in a cluster's network from which clients connect. Programs that run there
// reach the nodes by their own addresses and host names, and reach nothing else.
type Network struct {
	host     *host.Host
	loopback map[endpoint]string
}

// NetworkOf returns the Network that connections to address come from, or nil if that is not the
// Address, PortAddress or ClientAddress of a running cluster in this world. Faults of client links
// affect the Network of a ClientAddress.
func NetworkOf(address string) *Network {
	if f, ok := forwards.Load(address); ok {
		return f.(*forward).from
	}
	return nil
}

// Address translates one of the cluster's loopback addresses for a program in the network. It returns
// other addresses unchanged.
func (*Network) Address(address string) string {
	if f, ok := forwards.Load(address); ok {
		return f.(*forward).destination
	}
	return address
}

// Start starts cmd in the network, in place of cmd.Start. It uses the command's Path, Args, Env, Dir,
// Stdout, Stderr and WaitDelay, and Stdin, which must be nil or a file. The program is killed with the
// cluster at the latest. The function kill sends SIGKILL to its process group, and wait, which must be
// called once, is like cmd.Wait.
func (n *Network) Start(cmd *exec.Cmd) (kill func(), wait func() error, err error) {
	if cmd.Err != nil {
		return nil, nil, cmd.Err
	}
	dir, err := filepath.Abs(cmd.Dir)
	if err != nil {
		return nil, nil, err
	}
	command := host.Command{Path: cmd.Path, Args: cmd.Args, Env: cmd.Environ(), Dir: dir, UID: os.Geteuid(), GID: os.Getegid()}
	if command.UID != 0 { // the program is to see the real user
		command.Namespaces = syscall.CLONE_NEWUSER
	}
	var s streams
	defer s.closeTheirs()
	if err := errors.Join(s.input(cmd.Stdin), s.output(cmd.Stdout), s.output(cmd.Stderr)); err != nil {
		return nil, nil, err
	}
	if reflect.ValueOf(cmd.Stdout).Comparable() && cmd.Stdout == cmd.Stderr { // Two pipes would mix their lines.
		s.files[2] = s.files[1]
	}
	process, err := n.host.Start(command, s.files...)
	if err != nil {
		return nil, nil, err
	}
	return process.Kill, func() error {
		status, err := process.Wait()
		s.drain(cmd.WaitDelay)
		switch {
		case err != nil:
			return err
		case status.Signaled():
			return commands.Signal(status.Signal())
		case status.ExitStatus() != 0:
			return commands.Exit(status.ExitStatus())
		}
		return nil
	}, nil
}

// streams are the standard input, output and error of a program.
type streams struct {
	files   []*os.File // for the program
	theirs  []*os.File // those of files that were opened here
	pipes   []*os.File // from which output is copied
	copying sync.WaitGroup
	writing sync.Mutex // both outputs may go to one writer
}

func (s *streams) input(from io.Reader) error {
	switch from := from.(type) {
	case nil:
		return s.null()
	case *os.File:
		s.files = append(s.files, from)
		return nil
	}
	return errors.New("the standard input of a program in a cluster's network must be a file")
}

func (s *streams) output(to io.Writer) error {
	switch to := to.(type) {
	case nil:
		return s.null()
	case *os.File:
		s.files = append(s.files, to)
		return nil
	}
	read, write, err := os.Pipe()
	if err != nil {
		return err
	}
	s.files, s.theirs, s.pipes = append(s.files, write), append(s.theirs, write), append(s.pipes, read)
	s.copying.Go(func() {
		defer read.Close() // after a failed write, the program gets SIGPIPE
		_, _ = io.Copy(lockedWriter{&s.writing, to}, read)
	})
	return nil
}

func (s *streams) null() error {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err == nil {
		s.files, s.theirs = append(s.files, null), append(s.theirs, null)
	}
	return err
}

func (s *streams) closeTheirs() {
	for _, file := range s.theirs {
		file.Close()
	}
}

// drain waits for the end of the output, but no longer than limit if that is positive.
func (s *streams) drain(limit time.Duration) {
	for _, pipe := range s.pipes {
		if limit > 0 {
			_ = pipe.SetReadDeadline(time.Now().Add(limit)) // fails if the output has ended
		}
	}
	s.copying.Wait()
}

type lockedWriter struct {
	mu *sync.Mutex
	to io.Writer
}

func (w lockedWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.to.Write(p)
}
