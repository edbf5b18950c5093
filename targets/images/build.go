//go:build !rashomon_slim

package images

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

const (
	tellEvery    = 2 * time.Second
	pollEvery    = 200 * time.Millisecond
	cleanUpGrace = 30 * time.Second // for mmdebstrap to remove its files
)

// build makes the local equivalent.
func build(ctx context.Context, engine *client.Client, d Definition, say func(string)) error {
	if _, err := exec.LookPath("mmdebstrap"); err != nil && len(d.packages) > 0 {
		return errors.New("mmdebstrap is not installed; run \"apt-get install mmdebstrap\"")
	}
	ctx, end := context.WithTimeoutCause(ctx, buildDeadline, fmt.Errorf("timed out after %v", buildDeadline))
	defer end()

	held, err := lock(ctx, say)
	if err != nil {
		return err
	}
	defer held.Close()
	// Another may have built it while this one waited.
	if found, err := present(ctx, engine, d.Local()); found || err != nil {
		return err
	}

	version, err := engine.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return err
	}
	start := time.Now()

	// Who fails first ends the other, and has its error returned. The engine must
	// never take a tar that broke off for a whole one, nor mmdebstrap wait for an
	// engine that has given up.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	root, into := io.Pipe()
	var unpackErr error
	var unpacked sync.WaitGroup
	unpacked.Go(func() {
		unpackErr = d.write(ctx, version.Arch, into, say)
		if unpackErr != nil && !errors.Is(unpackErr, io.ErrClosedPipe) { // which the engine did
			cancel(unpackErr)
		}
		into.CloseWithError(unpackErr) // nil is the end of the tar
	})
	loadErr := load(ctx, engine, root, d)
	if loadErr != nil {
		cancel(loadErr)
	}
	root.Close()
	unpacked.Wait()
	if err := cmp.Or(context.Cause(ctx), unpackErr); err != nil {
		if left := discard(ctx, engine, d); left != nil {
			return fmt.Errorf("%w; the incomplete image %s may remain: %w", err, d.Local(), left)
		}
		return err
	}
	say(fmt.Sprintf("built %s in %v", d.Local(), time.Since(start).Round(time.Second)))
	return nil
}

// discard removes what a failed import left. The containerd image store tags an image before it
// unpacks it, and keeps the tag if that fails. The lock must be held.
func discard(ctx context.Context, engine *client.Client, d Definition) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanUpGrace)
	defer cancel()
	_, err := engine.ImageRemove(ctx, d.Local(), client.ImageRemoveOptions{})
	if errdefs.IsNotFound(err) {
		return nil
	}
	return err
}

// write writes a tar of the root file system. The lock must be held.
func (d Definition) write(ctx context.Context, architecture string, into io.Writer, say func(string)) error {
	if d.server.Name == "" {
		say("building a local equivalent from the Debian packages " + strings.Join(d.packages, ", "))
		return unpack(ctx, d.recipe().Arguments(architecture), into, say)
	}
	built, err := d.server.Build(ctx, "linux", architecture, say)
	if err != nil {
		return err
	}
	program, err := os.ReadFile(built)
	if err != nil {
		return err
	}
	root := tar.NewWriter(into)
	err = root.WriteHeader(&tar.Header{Name: path.Join(programs, d.server.Name), Mode: 0o755, Size: int64(len(program))})
	if err == nil {
		_, err = root.Write(program)
	}
	return cmp.Or(err, root.Close())
}

// unpack runs mmdebstrap, which writes a tar of the root file system. The lock
// must be held.
func unpack(ctx context.Context, arguments []string, into io.Writer, say func(string)) error {
	// mmdebstrap removes what it makes, except when a signal meets it early on.
	// What a killed harness left goes with the next build: under the lock, no
	// other directory is in use.
	const pattern = "rashomon-images-*"
	dead, _ := filepath.Glob(filepath.Join(os.TempDir(), pattern))
	for _, dir := range dead {
		os.RemoveAll(dir)
	}
	dir, err := os.MkdirTemp("", pattern)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.Chmod(dir, 0o711); err != nil { // mmdebstrap may change to another user
		return err
	}

	console, stdout := console{say: say}, output{into: into}
	mmdebstrap := exec.CommandContext(ctx, "mmdebstrap", arguments...)
	mmdebstrap.Stdout, mmdebstrap.Stderr = &stdout, &console
	mmdebstrap.Env = append(os.Environ(), "TMPDIR="+dir)
	// In a process group of its own, so that a signal reaches apt-get and tar
	// as well. mmdebstrap then ends at once, else after its present step.
	mmdebstrap.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	mmdebstrap.Cancel = func() error { return syscall.Kill(-mmdebstrap.Process.Pid, syscall.SIGTERM) }
	mmdebstrap.WaitDelay = cleanUpGrace

	err = mmdebstrap.Run()
	switch {
	case ctx.Err() != nil:
		syscall.Kill(-mmdebstrap.Process.Pid, syscall.SIGKILL) // what ignores SIGTERM, if anything
		return context.Cause(ctx)
	case stdout.err != nil: // of which mmdebstrap's own follows
		return stdout.err
	case err == nil:
		return nil
	case strings.Contains(console.complaint, "chroot mode"):
		return errors.New("mmdebstrap lacks permission to unpack packages; run this command once as root, or run \"apt-get install uidmap\"")
	case console.complaint != "":
		return fmt.Errorf("mmdebstrap: %s", console.complaint)
	}
	return fmt.Errorf("mmdebstrap: %w", err)
}

// An output keeps the first error of the writer it goes to.
type output struct {
	into io.Writer
	err  error
}

func (o *output) Write(data []byte) (int, error) {
	n, err := o.into.Write(data)
	o.err = cmp.Or(o.err, err)
	return n, err
}

// A console is mmdebstrap's: its steps ("I: extracting archives...") are told, and
// its first complaint ("E: …") is kept, for the later ones follow from it.
type console struct {
	say       func(string)
	complaint string
	line      []byte // without its end so far
}

func (c *console) Write(text []byte) (int, error) {
	c.line = append(c.line, text...)
	for {
		line, rest, whole := bytes.Cut(c.line, []byte{'\n'})
		if !whole {
			break
		}
		c.line = rest
		kind, message, _ := strings.Cut(string(line), ": ")
		switch {
		case kind == "I" && strings.HasSuffix(message, "..."):
			c.say(message)
		case kind == "E" && c.complaint == "":
			c.complaint = message
		}
	}
	if len(c.line) > 64<<10 { // not a line that anybody reads
		c.line = nil
	}
	return len(text), nil
}

// load imports a root file system as the local equivalent.
func load(ctx context.Context, engine *client.Client, tar io.Reader, d Definition) error {
	response, err := engine.ImageImport(ctx,
		client.ImageImportSource{Source: tar, SourceName: "-"}, d.Local(),
		client.ImageImportOptions{Changes: d.recipe().Changes(), Message: "local equivalent of " + d.Image})
	if err != nil {
		return err
	}
	defer response.Close()
	for decoder := json.NewDecoder(response); ; {
		var message struct{ Error string }
		switch err := decoder.Decode(&message); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case message.Error != "":
			return fmt.Errorf("docker import: %s", message.Error)
		}
	}
}

// lock holds the machine's one build, for "go test ./..." runs many processes
// that want the same image.
func lock(ctx context.Context, say func(string)) (io.Closer, error) {
	for told := false; ; told = true {
		held, err := tryLock(runtime.GOOS)
		if held != nil || err != nil {
			return held, err
		}
		if !told {
			say("waiting for another image build to finish")
		}
		if !concurrently.Sleep(ctx, pollEvery) {
			return nil, context.Cause(ctx)
		}
	}
}
