package imagefiles

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/gocommand"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// An Engine supplies images. Only the helper process uses it.
type Engine interface {
	// Resolve chooses, pulls or builds an image, and returns it without Files.
	Resolve(context.Context, cluster.Container, map[string]cluster.Build) (image Image, built bool, err error)
	// Export calls read with a tar archive of the image's flattened files.
	Export(ctx context.Context, id string, read func(io.Reader) error) error
}

var (
	connect      func(context.Context, func(string)) (Engine, error)
	errNotLinked = errors.New(`this program has no Docker client; add import _ "github.com/rashomon-io/rashomon/rashomontest/containers"`)
)

// The helper is this program with helperArgument. It reads a request as a line of JSON, and cleans up and exits
// if its input closes. It writes messages that end in NUL to messagesFD, since other init functions may print.
const (
	helperArgument = "-rashomon.image-helper"
	messagesFD     = 3
	failurePrefix  = "!" // Other messages are progress.
)

// HelperVariable names the executable that is the helper of a program without a Docker client.
const HelperVariable = "RASHOMON_IMAGE_HELPER"

// helperPath returns the executable of the helper.
func helperPath() (string, error) {
	if connect == nil {
		return os.Getenv(HelperVariable), nil
	}
	return os.Executable()
}

// Register sets the function that connects to the engine. Call it from an init function: in the helper
// process, it serves the request and exits.
func Register(hook func(ctx context.Context, progress func(string)) (Engine, error)) {
	connect = hook
	if len(os.Args) != 2 || os.Args[1] != helperArgument {
		return
	}
	syscall.CloseOnExec(messagesFD)
	messages := os.NewFile(messagesFD, "messages")
	send := func(text string) { fmt.Fprint(messages, strings.ReplaceAll(text, "\x00", "")+"\x00") }
	encoded, _ := bufio.NewReader(os.Stdin).ReadBytes('\n') // serve rejects a partial request.
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	if err := serve(ctx, encoded, send); err != nil {
		send(failurePrefix + err.Error())
	}
	os.Exit(0)
}

// runHelper returns when the helper has exited. Unless it fails, it must use no sync.Pool, and so no fmt.
func runHelper(ctx context.Context, encoded []byte, progress func(string)) (failure error) {
	path, err := helperPath()
	if err != nil {
		return err
	}
	messages, theirs, err := os.Pipe()
	if err != nil {
		return err
	}
	defer messages.Close()
	helper := exec.CommandContext(ctx, path, helperArgument)
	helper.Env, helper.Stderr, helper.ExtraFiles = runenv.ForChildren(), os.Stderr, []*os.File{theirs}
	helper.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // It must survive Ctrl-C to remove its container.
	input, err := helper.StdinPipe()
	if err == nil {
		helper.Cancel = input.Close
		err = helper.Start()
	}
	theirs.Close()
	if err != nil {
		return fmt.Errorf("start the process that exports images: %w", err)
	}
	_, _ = input.Write(append(encoded, '\n')) // Wait reports an early exit.
	for reader := bufio.NewReader(messages); ; {
		message, err := reader.ReadString(0)
		if err != nil {
			break
		}
		if text, failed := strings.CutPrefix(message[:len(message)-1], failurePrefix); failed {
			failure = errors.New(text)
		} else {
			progress(text)
		}
	}
	if err := helper.Wait(); err != nil {
		return fmt.Errorf("the process that exports images failed: %w", err)
	}
	return failure
}

type request struct {
	Root, Invocation  string // directories
	Image, Equivalent string
	Builds            map[string]cluster.Build // at most that of Image
}

// pin is the link to the entry that the invocation uses for the request.
func (r request) pin(encoded []byte) string {
	return filepath.Join(r.Invocation, "image-"+digest(strings.TrimSpace(string(encoded))))
}

// last is the link to the entry that the reference last resolved to without a build.
func (r request) last() string {
	return filepath.Join(r.Root, "last-"+digest(r.Image+" "+r.Equivalent))
}

// serve points the request's pin at an intact entry.
func serve(ctx context.Context, encoded []byte, progress func(string)) error {
	var r request
	if err := json.Unmarshal(encoded, &r); err != nil {
		return err
	}
	pin := r.pin(encoded)
	unlock, err := gocommand.Lock(ctx, pin+".lock")
	if err != nil {
		return err
	}
	defer unlock()
	if _, err := openPin(pin); err == nil { // Another worker came first.
		return nil
	}
	engine, err := connect(ctx, progress)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		return r.useLast(pin, err, progress)
	}
	image, built, err := engine.Resolve(ctx, cluster.Container{Image: r.Image, Equivalent: r.Equivalent}, r.Builds)
	if err != nil {
		return err
	}
	dir, err := store(ctx, r.Root, engine, image)
	if err != nil {
		return fmt.Errorf("export image %s: %w", r.Image, err)
	}
	if !built {
		err = link(dir, r.last())
	}
	return errors.Join(err, link(dir, pin))
}

// useLast pins the image that the reference last resolved to. The reason says why there is no engine.
func (r request) useLast(pin string, reason error, progress func(string)) error {
	if build, ok := r.Builds[r.Image]; ok && !build.Fallback {
		return fmt.Errorf("building the image in %s needs Docker: %w", build.Context, reason)
	}
	dir, err := os.Readlink(r.last())
	if err == nil {
		_, err = open(dir, true)
	}
	if errors.Is(err, errDamaged) {
		return fmt.Errorf("image %s: %w, and replacing it needs Docker: %w", r.Image, err, reason)
	}
	if err != nil {
		return fmt.Errorf("image %s is not cached, and getting it needs Docker: %w", r.Image, reason)
	}
	progress("Docker is not available; using the cached copy of image " + r.Image)
	return link(dir, pin)
}
