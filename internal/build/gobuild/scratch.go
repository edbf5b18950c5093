package gobuild

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
)

const scratchHeader = "module rashomon.invalid/scratch\n"

// A module is the output of go mod download -json.
type module struct{ Path, Version, Dir, GoMod, Error string }

type moduleVersion struct{ Path, Version string }

// A modFile is the output of go mod edit -json.
type modFile struct {
	Go, Toolchain    string
	GoDebug          []struct{ Key, Value string }
	Require, Exclude []moduleVersion
	Replace          []struct{ Old, New moduleVersion }
}

// writeScratchModule makes g.dir a module that requires the one that provides pkg@version, and has
// the same settings. Unlike go install, it accepts a go.mod with replace directives.
func writeScratchModule(ctx context.Context, g goTool, pkg, version string) error {
	// A query such as "latest" never equals the version that it resolved to, so it is repeated.
	resolved := filepath.Join(g.dir, "version")
	if last, _ := os.ReadFile(resolved); string(last) == version {
		return nil
	}
	goMod := filepath.Join(g.dir, "go.mod")
	if err := errors.Join(os.RemoveAll(g.dir), os.MkdirAll(g.dir, 0o755), os.WriteFile(goMod, []byte(scratchHeader), 0o644)); err != nil {
		return err
	}
	m, err := download(ctx, g, pkg, version)
	if err != nil {
		return err
	}
	output, err := g.run(ctx, "mod", "edit", "-json", m.GoMod)
	if err != nil {
		return err
	}
	var theirs modFile
	if err := json.Unmarshal(output, &theirs); err != nil {
		return fmt.Errorf("read %s: %w", m.GoMod, err)
	}
	sums, _ := os.ReadFile(filepath.Join(m.Dir, "go.sum")) // The go command adds any that are missing.
	if err := errors.Join(os.WriteFile(goMod, theirs.requiring(m), 0o644), os.WriteFile(filepath.Join(g.dir, "go.sum"), sums, 0o644)); err != nil {
		return err
	}
	return os.WriteFile(resolved, []byte(m.Version), 0o644)
}

// download fetches the module with the longest path that provides pkg at the version.
func download(ctx context.Context, g goTool, pkg, version string) (module, error) {
	var failure error
	for prefix := pkg; prefix != "." && prefix != "/" && ctx.Err() == nil; prefix = path.Dir(prefix) {
		var m module
		output, err := g.run(ctx, "mod", "download", "-json", prefix+"@"+version)
		if json.Unmarshal(output, &m) == nil && m.Error != "" {
			err = errors.New(messages(m.Error))
		}
		if err == nil {
			if _, err := os.Stat(filepath.Join(m.Dir, pkg[len(prefix):])); err != nil {
				return m, fmt.Errorf("module %s@%s has no package %s", m.Path, m.Version, pkg)
			}
			return m, nil
		}
		if m.GoMod != "" || strings.Contains(err.Error(), "requires go >=") {
			return m, err // This is the module, but it cannot be used.
		}
		failure = cmp.Or(failure, err)
	}
	return module{}, errors.Join(failure, ctx.Err())
}

// requiring returns the go.mod of a scratch module for m, whose own go.mod is f. Replacements by
// directories are left out, because they are not part of a published module.
func (f modFile) requiring(m module) []byte {
	text := []byte(scratchHeader)
	if f.Go != "" {
		text = fmt.Appendf(text, "go %s\n", f.Go)
	}
	if f.Toolchain != "" {
		text = fmt.Appendf(text, "toolchain %s\n", f.Toolchain)
	}
	for _, setting := range f.GoDebug {
		text = fmt.Appendf(text, "godebug %s=%s\n", setting.Key, setting.Value)
	}
	for _, required := range append(f.Require, moduleVersion{m.Path, m.Version}) {
		text = fmt.Appendf(text, "require %s %s\n", required.Path, required.Version)
	}
	for _, excluded := range f.Exclude {
		text = fmt.Appendf(text, "exclude %s %s\n", excluded.Path, excluded.Version)
	}
	for _, r := range f.Replace {
		if r.New.Version != "" && r.Old.Path != m.Path {
			text = fmt.Appendf(text, "replace %s %s => %s %s\n", r.Old.Path, r.Old.Version, r.New.Path, r.New.Version)
		}
	}
	return text
}
