package programs

import (
	"cmp"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// packageQueryTimeout limits the question to the system's package manager.
const packageQueryTimeout = 5 * time.Second

// An imageLister is a cluster that knows from which images it has created nodes.
type imageLister interface {
	Images() []history.Software
}

// Software returns what the nodes have run so far. It is empty for nodes that are this very binary,
// and for an attached cluster.
func (p *Programs) Software() []history.Software {
	if lister, ok := cluster.As[imageLister](p.Members.Cluster); ok {
		return lister.Images()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, path := range p.paths[p.identified:] {
		p.found = append(p.found, identifyExecutable(path))
	}
	p.identified = len(p.paths)
	return slices.Clone(p.found)
}

// noteSoftware remembers a program's executable or, in a world of containers, its image.
func (p *Programs) noteSoftware(program cluster.Program) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch image := (history.Software{Image: program.Container.Image}); {
	case p.Virtual || p.Shared:
	case worlds.Contained(p.World):
		if image.Image != "" && !slices.Contains(p.found, image) {
			p.found = append(p.found, image)
		}
	case program.Path != "" && !slices.Contains(p.paths, program.Path):
		p.paths = append(p.paths, program.Path)
	}
}

// notePackage remembers a Go package, given its built executable.
func (p *Programs) notePackage(pkg, executable string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.ContainsFunc(p.found, func(s history.Software) bool { return s.Program == pkg }) {
		p.found = append(p.found, history.Software{Program: pkg, Version: goVersion(executable)})
	}
}

// identifyExecutable describes an executable without running it, which might start a server.
func identifyExecutable(name string) history.Software {
	path, err := exec.LookPath(name)
	if err != nil {
		return history.Software{Program: name}
	}
	software := history.Software{Program: path, Version: goVersion(path)}
	if software.Version == "" {
		software.Version = debianVersion(path)
	}
	if file, err := os.Open(path); err == nil {
		defer func() { _ = file.Close() }() // It was only read.
		hash := sha256.New()
		if _, err := io.Copy(hash, file); err == nil {
			software.Digest = fmt.Sprintf("sha256:%x", hash.Sum(nil))
		}
	}
	return software
}

// goVersion returns the version of a Go executable's module, or "".
func goVersion(path string) string {
	info, err := buildinfo.ReadFile(path)
	if err != nil || info.Main.Version == "" || info.Main.Version == "(devel)" {
		return ""
	}
	return info.Main.Path + " " + info.Main.Version
}

// debianVersion returns the name and version of the Debian package that has installed a file, or "".
func debianVersion(path string) string {
	ctx, cancel := context.WithTimeout(context.Background(), packageQueryTimeout)
	defer cancel()
	query := func(args ...string) string {
		output, _ := exec.CommandContext(ctx, "dpkg-query", args...).Output() // It prints nothing for an unknown file.
		return string(output)
	}
	resolved, _ := filepath.EvalSymlinks(path)
	resolved, err := filepath.Abs(cmp.Or(resolved, path))
	if err != nil {
		return ""
	}
	// A package may list a file in /usr/bin under /bin.
	for line := range strings.Lines(query("--search", resolved, strings.TrimPrefix(resolved, "/usr"))) {
		if owner, _, found := strings.Cut(line, ": /"); found && !strings.Contains(owner, " ") {
			return query("--show", "--showformat=${Package} ${Version}", owner)
		}
	}
	return ""
}
