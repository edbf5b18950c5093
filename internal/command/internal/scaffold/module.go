package scaffold

import (
	"context"
	"errors"
	"fmt"
	"go/version"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

// minimumGo is the go directive of Rashomon's go.mod.
const minimumGo = "1.27.0"

// writeModule creates the Go test module, and checks that it builds.
func (s *scaffold) writeModule(ctx context.Context) error {
	if _, err := exec.LookPath("go"); err != nil {
		return fmt.Errorf("--go needs the Go toolchain: %w", err)
	}
	if s.Rashomon == (Source{}) {
		return errors.New("this build of Rashomon has no published version and its sources were not found; pass --rashomon VERSION or --rashomon DIR")
	}
	fmt.Fprintln(s.Progress, "resolving dependencies …")
	if dir, found := findUp(s.Dir, "go.mod"); found {
		var err error
		if s.Production, err = readProduction(ctx, dir); err != nil {
			return err
		}
		s.Production.Relative = s.relative(dir)
	} else {
		s.note("There is no go.mod above %s, so the test module has no production versions to follow.", filepath.Base(s.Dir))
	}
	if err := s.resolveVersion(ctx); err != nil {
		return err
	}
	if err := s.writeSources(); err != nil {
		return err
	}
	if err := s.writeGoMod(ctx); err != nil {
		return err
	}
	pins, err := s.pinVersions(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintln(s.Progress, "building the test …")
	if err := s.build(ctx); err != nil {
		if err := s.unpinConflicts(ctx, pins, err); err != nil {
			return err
		}
	}
	s.describePins(pins)
	if s.Rashomon.Dir != "" {
		s.note("go.mod points to the local Rashomon checkout in %s, which is not available in CI. To use a published version, run in the test module:\n"+
			"    go mod edit -dropreplace=%s -require=%[2]s@latest && go mod tidy", s.Rashomon.Dir, rebuild.Module)
	}
	if s.Production == nil {
		return nil
	}
	return s.render("versions_test.go")
}

// resolveVersion checks that the version of Rashomon exists, and resolves a query such as "latest".
func (s *scaffold) resolveVersion(ctx context.Context) error {
	if s.Rashomon.Version == "" {
		return nil
	}
	// The root directory is outside the production module, whose go.mod must not matter.
	outsideModules := goTool{dir: "/", env: []string{"GOWORK=off"}}
	out, err := outsideModules.run(ctx, "list", "-mod=readonly", "-m", "-f={{.Version}}", rebuild.Module+"@"+s.Rashomon.Version)
	if err != nil {
		return fmt.Errorf("cannot get Rashomon: %w; choose another --rashomon", err)
	}
	s.Rashomon.Version = strings.TrimSpace(string(out))
	return nil
}

func (s *scaffold) writeSources() error {
	if err := s.create(filepath.Join(s.Dir, ".gitignore"), []byte("/_artifacts/\n/rashomon-runs/\n")); err != nil {
		return err
	}
	if s.Production != nil && s.Production.Package != "" {
		if err := s.render("production.go"); err != nil {
			return err
		}
	}
	if s.Image != "" {
		return s.render("cluster_test.go", "client_test.go")
	}
	if err := s.render("store_test.go", "trial_test.go", "client_test.go"); err != nil {
		return err
	}
	return s.proposeServer()
}

// writeGoMod creates a go.mod that requires Rashomon and has production's directives.
func (s *scaffold) writeGoMod(ctx context.Context) error {
	name, goVersion := unsafeInName().ReplaceAllString(filepath.Base(s.Dir), "-")+"-test", minimumGo
	var edits []string
	var sums []byte
	if p := s.Production; p != nil {
		// A path below production's lets the test import its internal packages.
		name = p.Path
		for element := range strings.SplitSeq(strings.TrimPrefix(s.Dir, p.dir), string(filepath.Separator)) {
			name = path.Join(name, unsafeInName().ReplaceAllString(element, "-"))
		}
		if version.Compare("go"+p.goVersion, "go"+goVersion) > 0 {
			goVersion = p.goVersion
		}
		edits = append(edits, "-require="+p.Path+"@"+zeroVersion(p.Path))
		for _, old := range slices.Sorted(maps.Keys(p.replace)) {
			edits = append(edits, "-replace="+old+"="+s.relative(p.replace[old]))
		}
		for _, excluded := range p.exclude {
			edits = append(edits, "-exclude="+excluded)
		}
		var err error
		sums, err = os.ReadFile(filepath.Join(p.dir, "go.sum"))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if s.Rashomon.Dir != "" {
		edits = append(edits, "-require="+rebuild.Module+"@v0.0.0", "-replace="+rebuild.Module+"="+s.Rashomon.Dir)
	} else {
		edits = append(edits, "-require="+rebuild.Module+"@"+s.Rashomon.Version)
	}
	files := [][2]string{{"go.mod", fmt.Sprintf("module %s\n\ngo %s\n", name, goVersion)}, {"go.sum", string(sums)}}
	if _, inWorkspace := findUp(s.Dir, "go.work"); inWorkspace {
		files = append(files, [2]string{"go.work", "// Keeps this module out of the enclosing workspace, whose versions it would raise.\ngo " + goVersion + "\n\nuse .\n"})
	}
	for _, file := range files {
		if err := s.create(filepath.Join(s.Dir, file[0]), []byte(file[1])); err != nil {
			return err
		}
	}
	return s.edit(ctx, edits...)
}

var majorSuffix = lazy.Regexp(`/(v[2-9]|v[1-9]\d+)$|^gopkg\.in/.*\.(v\d+)$`)

// zeroVersion returns the lowest release that a module path can have.
func zeroVersion(modulePath string) string {
	if match := majorSuffix().FindStringSubmatch(modulePath); match != nil {
		return match[1] + match[2] + ".0.0"
	}
	return "v0.0.0"
}

// relative returns a module source as the test module's go.mod spells it.
func (s *scaffold) relative(source string) string {
	rel, err := filepath.Rel(s.Dir, source)
	if !filepath.IsAbs(source) || err != nil {
		return source
	}
	return filepath.ToSlash(rel) // It starts with "..", because s.Dir was empty.
}

func (s *scaffold) tool() goTool { return goTool{dir: s.Dir, env: []string{"GOWORK=off"}} }

func (s *scaffold) edit(ctx context.Context, flags ...string) error {
	_, err := s.tool().run(ctx, append([]string{"mod", "edit"}, flags...)...)
	return err
}

// tidy tolerates missing packages, because a pinned version may lack one that only the
// tests of a dependency import. The build reports those that matter.
func (s *scaffold) tidy(ctx context.Context) error {
	_, err := s.tool().run(ctx, "mod", "tidy", "-e")
	return err
}

func (s *scaffold) build(ctx context.Context) error {
	if err := s.tidy(ctx); err != nil {
		return err
	}
	_, err := s.tool().run(ctx, "test", "-mod=readonly", "-vet=off", "-c", "-o", os.DevNull)
	return err
}
