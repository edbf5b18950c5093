package docker

import (
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"debug/elf"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/containerd/errdefs"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/build/slim"
)

// binary is the path of rashomon in its own image, too.
const binary = agent.Binary

// command takes the place of this module's own binaries.
var command = rebuild.Command

// own is the package of the running binary.
func own(ctx context.Context) (rebuild.Program, error) { return rebuild.Own(ctx, command) }

// partsOfNode returns what a built-in node of the rashomon command needs, given its arguments. It returns nil for other programs.
func partsOfNode(args []string) []slim.Part {
	if !slim.Replaces() || len(args) < 2 || args[0] != "node" {
		return nil
	}
	name, _, _ := strings.Cut(args[1], ":")
	part, builtIn := slim.OfTarget[name]
	if !builtIn {
		return nil
	}
	return []slim.Part{slim.Agent, part}
}

const imageLabel = "io.rashomon.binary"

// dockerfile makes the image of holder, agent and built-in nodes. The label's value is its main package.
const dockerfile = `FROM scratch
LABEL ` + imageLabel + `=%q
COPY rashomon ` + binary + `
ENTRYPOINT ["` + binary + `"]
`

// image returns the name of the engine's image of the running binary or, if that cannot
// run in containers, of the program. It builds what there is not. The image stays, named by
// its content, for the trials to come. Who holds no images may lose it before a container needs it.
// If there are parts, a slim program with those replaces the program.
func (e *engine) image(ctx context.Context, of func(context.Context) (rebuild.Program, error), progress func(string), parts ...slim.Part) (string, error) {
	path, err := executable(ctx, of, "linux", e.arch, progress, parts...)
	if err != nil {
		return "", err
	}
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	main := ""
	if info, err := buildinfo.Read(file); err == nil {
		main = info.Path
	}
	dockerfile := fmt.Sprintf(dockerfile, main)
	hash := sha256.New()
	if _, err := io.Copy(hash, io.MultiReader(strings.NewReader(dockerfile), file)); err != nil {
		return "", err
	}
	name := "rashomon:" + hex.EncodeToString(hash.Sum(nil))
	if _, err := e.api.ImageInspect(ctx, name); !errdefs.IsNotFound(err) {
		return name, err
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	if err := e.buildImage(ctx, name, map[string][]byte{"/Dockerfile": []byte(dockerfile), "/rashomon": content}); err != nil {
		return "", fmt.Errorf("cannot build the Docker image %s: %w", name, err)
	}
	e.replaced = append(e.replaced, main)
	return name, nil
}

// executable returns the path of an executable for that platform: of this very binary if it
// serves there, else of the one shipped beside it, else of the program, which the Go toolchain builds.
func executable(ctx context.Context, of func(context.Context) (rebuild.Program, error), goos, goarch string, progress func(string), parts ...slim.Part) (string, error) {
	path, err := os.Executable()
	if err != nil {
		return "", err
	}
	why := runsAs(path, goos, goarch)
	if why == nil {
		return path, nil
	}
	switch shipped, err := shippedBeside(path, goos, goarch); {
	case err == nil:
		return shipped, nil
	case !errors.Is(err, fs.ErrNotExist):
		why = fmt.Errorf("%w, %w", why, err)
	}
	what, err := of(ctx)
	kind := rebuild.Kind{Purpose: "for containers", GOOS: goos, GOARCH: goarch}
	switch {
	case err != nil:
	case len(parts) > 0:
		path, err = slim.Build(ctx, slim.Tags(parts...), kind, progress)
	default:
		path, err = what.Build(ctx, kind, progress)
	}
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("no executable for %s/%s: %w, and rebuilding it failed: %w", goos, goarch, why, err)
	}
	return path, err
}

// runsAs returns nil if the running executable, which is at path, is one for
// that platform, and on Linux needs nothing but itself.
var runsAs = func(path, goos, goarch string) error {
	if goos != runtime.GOOS || goarch != runtime.GOARCH {
		return fmt.Errorf("this program was built for %s/%s", runtime.GOOS, runtime.GOARCH)
	}
	if goos != "linux" {
		return nil
	}
	file, err := elf.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if slices.ContainsFunc(file.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		return errors.New("this program is dynamically linked (build it with CGO_ENABLED=0)")
	}
	return nil
}
