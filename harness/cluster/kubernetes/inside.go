package kubernetes

import (
	"archive/tar"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// patience is for how long a pod that runs waits for the harness, which looks for it all the time.
const patience = 30 * time.Second

// Main carries out what pods need of this binary and exits, if the command line asks for that. Call it
// first thing in main, of a program whose image is to be Image.
func Main() {
	worldrules.Link(worldName, World)
	agent.Serve(map[string]func([]string) error{agent.PodRole: func(args []string) error {
		if len(args) == 0 {
			return errors.New("missing subcommand")
		}
		role := map[string]func([]string) error{"install": install, "agent": await, "supervise": supervise, "relay": relay, "pack": pack}[args[0]]
		if role == nil {
			return fmt.Errorf("unknown subcommand %q", args[0])
		}
		return role(args[1:])
	}})
}

// install copies this binary into a directory that all containers of the pod see.
func install(args []string) error {
	if len(args) != 1 {
		return errors.New("expected a directory as the only argument")
	}
	own, err := os.Open("/proc/self/exe")
	if err != nil {
		return err
	}
	defer own.Close()
	copied, err := os.OpenFile(filepath.Join(args[0], filepath.Base(agent.Binary)), os.O_CREATE|os.O_WRONLY, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(copied, own)
	return errors.Join(err, copied.Close())
}

// await is an agent that also ends if nobody begins to speak to it: the harness may have died meanwhile.
func await(args []string) error {
	spoken := []unix.PollFd{{Fd: 0, Events: unix.POLLIN}} // the standard input
	for until := time.Now().Add(patience); ; {
		n, err := unix.Poll(spoken, int(max(0, time.Until(until)).Milliseconds()))
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return err
		case n == 0:
			return fmt.Errorf("the agent received no request within %v", patience)
		default:
			return agent.Main(args)
		}
	}
}

// An order is one life of a target: what the harness tells its supervisor on its standard input.
type order struct {
	Command []string
	Env     []string
	Dir     string // where it runs; empty means the image's own
	Files   map[string][]byte
}

// begun is what a supervisor says on its standard output before all else.
const begun = '+'

// supervise runs a program as long as it lives. It ends as a container does: what the program has left
// running dies with it, and the status is 128+N after the signal N.
func supervise([]string) error {
	var o order
	if err := json.NewDecoder(os.Stdin).Decode(&o); err != nil {
		return err
	}
	if err := o.prepare(); err != nil {
		return err
	}
	program := exec.Command(o.Command[0], o.Command[1:]...)
	if program.Err != nil {
		return program.Err
	}
	program.Stdin, program.Stdout, program.Stderr = os.Stdin, os.Stdout, os.Stderr
	program.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err := os.Stdout.Write([]byte{begun}); err != nil {
		return err
	}
	err := program.Run()
	if program.Process != nil {
		_ = syscall.Kill(-program.Process.Pid, syscall.SIGKILL) // an error is that nothing is left
	}
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return err
	}
	status := exit.Sys().(syscall.WaitStatus)
	if status.Signaled() {
		os.Exit(128 + int(status.Signal()))
	}
	os.Exit(status.ExitStatus())
	return nil
}

func (o order) prepare() error {
	for _, variable := range o.Env {
		name, value, _ := strings.Cut(variable, "=")
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	for name, content := range o.Files {
		if !filepath.IsAbs(name) {
			name = filepath.Join(agent.Data, name)
		}
		if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
			return err
		}
		if err := os.WriteFile(name, content, 0o755); err != nil {
			return err
		}
	}
	if o.Dir == "" {
		return nil
	}
	return os.Chdir(o.Dir)
}

// relay carries connections to addresses of the pod: each is a request of HTTP/2, over standard input
// and output. Who comes this way passes all faults of links.
func relay([]string) error {
	harness := make(only, 1)
	harness <- pipe{os.Stdin, os.Stdout, os.Stdout.Close}
	server := http.Server{
		Handler: http.HandlerFunc(carry), Protocols: http2(), HTTP2: &http.HTTP2Config{MaxConcurrentStreams: maxConnections},
		ConnState: func(_ net.Conn, state http.ConnState) {
			if state == http.StateClosed {
				close(harness)
			}
		},
	}
	err := server.Serve(harness)
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func carry(answer http.ResponseWriter, request *http.Request) {
	dialed, err := new(net.Dialer).DialContext(request.Context(), "tcp4", strings.TrimPrefix(request.URL.Path, "/"))
	if err != nil {
		http.Error(answer, err.Error(), http.StatusBadGateway)
		return
	}
	conn := dialed.(*net.TCPConn)
	defer conn.Close()
	go func() {
		if _, err := io.Copy(conn, request.Body); err != nil {
			conn.SetLinger(0)
			conn.Close()
			return
		}
		conn.CloseWrite()
	}()
	out := prompt{answer, http.NewResponseController(answer)}
	if out.Flush() != nil {
		return
	}
	if _, err := io.Copy(out, conn); err != nil {
		panic(http.ErrAbortHandler) // which resets this connection only
	}
}

// A prompt writer holds nothing back.
type prompt struct {
	io.Writer
	*http.ResponseController
}

func (p prompt) Write(b []byte) (int, error) {
	n, err := p.Writer.Write(b)
	return n, errors.Join(err, p.Flush())
}

// pack writes a tar of all that is in the data directory.
func pack([]string) error {
	packed := tar.NewWriter(os.Stdout)
	err := filepath.WalkDir(agent.Data, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // by now
		}
		if err != nil {
			return err
		}
		return add(packed, path, info)
	})
	return errors.Join(err, packed.Close())
}

func add(packed *tar.Writer, path string, info fs.FileInfo) error {
	name, err := filepath.Rel(filepath.Dir(agent.Data), path)
	if err != nil {
		return err
	}
	mode := int64(info.Mode().Perm())
	switch {
	case info.IsDir():
		return packed.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeDir, Mode: mode})
	case info.Mode().Type() == fs.ModeSymlink:
		target, err := os.Readlink(path)
		if err != nil {
			return err
		}
		return packed.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeSymlink, Linkname: target})
	case !info.Mode().IsRegular():
		return packed.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeFifo}) // which says no more than that it is no file
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := packed.WriteHeader(&tar.Header{Name: name, Mode: mode, Size: info.Size()}); err != nil {
		return err
	}
	_, err = io.CopyN(packed, file, info.Size())
	return err
}
