package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

// checksumsFile is in the format of sha256sum. It is written last, so it marks a complete release.
const checksumsFile = "checksums.txt"

// release writes one archive per platform and the checksums file.
func release(ctx context.Context, o options, log io.Writer) error {
	if err := os.MkdirAll(o.out, 0o755); err != nil {
		return err
	}
	if entries, err := os.ReadDir(o.out); err != nil {
		return err
	} else if len(entries) > 0 {
		return fmt.Errorf("%s is not empty; remove it or choose another -out", o.out)
	}
	root, err := rebuild.Sources(ctx)
	if err != nil {
		return err
	}
	toolchain, err := overlay.Prepare(ctx, root)
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "rashomon-release-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)

	b := builder{toolchain: toolchain, root: root, work: work, version: o.version, log: log}
	var checksums strings.Builder
	for _, p := range o.platforms {
		files := []file{{name: "LICENSE", source: filepath.Join(root, "LICENSE"), mode: 0o644}}
		for _, binary := range binariesOf(p) {
			path, err := b.build(ctx, binary.platform)
			if err != nil {
				return err
			}
			files = append(files, file{name: binary.name, source: path, mode: 0o755})
		}
		name := fmt.Sprintf("rashomon-%s-%s-%s", o.version, p.goos, p.goarch)
		path := filepath.Join(o.out, name+".tar.gz")
		sum, err := writeArchive(path, name, files)
		if err != nil {
			return err
		}
		fmt.Fprintln(log, "wrote", path)
		fmt.Fprintf(&checksums, "%x  %s\n", sum, filepath.Base(path))
	}
	return os.WriteFile(filepath.Join(o.out, checksumsFile), []byte(checksums.String()), 0o644)
}

// A binary is a build of the command under its name in an archive.
type binary struct {
	name     string
	platform platform
}

// binariesOf returns the binaries in a platform's archive. Containers run Linux, so other systems
// also get the Linux binary, under the name that package docker looks for.
func binariesOf(p platform) []binary {
	binaries := []binary{{"rashomon", p}}
	if p.goos != "linux" {
		binaries = append(binaries, binary{"rashomon-linux-" + p.goarch, platform{"linux", p.goarch}})
	}
	return binaries
}

// A builder builds the command into the directory work, once per platform.
type builder struct {
	toolchain           overlay.Toolchain
	root, work, version string
	log                 io.Writer
}

func (b builder) build(ctx context.Context, p platform) (string, error) {
	path := filepath.Join(b.work, p.goos+"-"+p.goarch)
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	fmt.Fprintln(b.log, "building for", p)
	ldflags := fmt.Sprintf("-ldflags=-s -w -X %s/internal/command.releaseVersion=%s", rebuild.Module, b.version)
	build := b.toolchain.Command(ctx, "build", "-mod=readonly", ldflags, "-o", path, rebuild.Command)
	build.Dir, build.Stderr = b.root, b.log
	build.Env = append(build.Env, "CGO_ENABLED=0", "GOOS="+p.goos, "GOARCH="+p.goarch, "GOWORK=off", "GOTOOLCHAIN=local")
	if err := build.Run(); err != nil {
		return "", fmt.Errorf("build for %s: %w", p, err)
	}
	return path, nil
}
