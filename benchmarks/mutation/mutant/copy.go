package mutant

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
)

// switchFile is added to each edited package.
const (
	switchFile   = "rashomon_mutant.go"
	switchSource = "package %s\n\nimport \"os\"\n\nvar activeMutant = os.Getenv(%q)\n"
)

// Source returns the directory of the unedited library, and downloads it if necessary. Unless
// the library has a Version, the working directory must be in the benchmark's module.
func (l Library) Source(ctx context.Context) (string, error) {
	var stderr bytes.Buffer
	download := exec.CommandContext(ctx, "go", "mod", "download", "-json", l.Module)
	if l.Version != "" {
		download = exec.CommandContext(ctx, "go", "mod", "download", "-json", l.Module+"@"+l.Version)
		download.Dir = os.TempDir() // outside the module, whose go.sum must not change
	}
	download.Stderr = &stderr
	output, err := download.Output()
	var module struct{ Dir, Error string }
	if json.Unmarshal(output, &module) != nil || err != nil || module.Dir == "" {
		return "", fmt.Errorf("cannot download %s (%v): %s%s", l.Module, err, module.Error, bytes.TrimSpace(stderr.Bytes()))
	}
	return module.Dir, nil
}

// Edited applies all edits to the library in the directory source. It returns the contents of
// the changed and added files by their relative paths, and writes nothing.
func (l Library) Edited(source string) (map[string]string, error) {
	files := map[string]string{}
	for _, fix := range l.Fixes {
		if err := fix.apply(`(activeMutant != "")`, source, files); err != nil {
			return nil, fmt.Errorf("fix of %s: %s: %w", l.Name, fix.File, err)
		}
	}
	for _, m := range l.Mutants {
		for _, edit := range m.Edits {
			if err := edit.apply(fmt.Sprintf("(activeMutant == %q)", m.Name), source, files); err != nil {
				return nil, fmt.Errorf("mutant %s: %s: %w", m.Name, edit.File, err)
			}
		}
	}
	return files, nil
}

func (e Edit) apply(guard, source string, files map[string]string) error {
	text, read := files[e.File]
	if !read {
		original, err := os.ReadFile(filepath.Join(source, e.File))
		if err != nil {
			return err
		}
		text = string(original)
	}
	if n := strings.Count(text, e.Anchor); n != 1 {
		return fmt.Errorf("the anchor %q occurs %d times, want once", e.Anchor, n)
	}
	if !strings.Contains(e.Replacement, "$mutant") {
		return fmt.Errorf("the replacement %q is not guarded by $mutant", e.Replacement)
	}
	expand := strings.NewReplacer("$0", e.Anchor, "$mutant", guard)
	text = strings.Replace(text, e.Anchor, expand.Replace(e.Replacement), 1)
	parsed, err := parser.ParseFile(token.NewFileSet(), e.File, text, parser.SkipObjectResolution)
	if err != nil {
		return fmt.Errorf("the edited file does not parse: %w", err)
	}
	files[e.File] = text
	files[path.Join(path.Dir(e.File), switchFile)] = fmt.Sprintf(switchSource, parsed.Name.Name, Variable)
	return nil
}

// Copy writes an edited copy of the library below the directory cache and returns its path.
// The path depends only on the version and the edits, so later builds reuse Go's build cache.
func (l Library) Copy(ctx context.Context, cache string) (string, error) {
	dir, err := l.copyPath(ctx, cache)
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	source, err := l.Source(ctx)
	if err != nil {
		return "", err
	}
	files, err := l.Edited(source)
	if err != nil {
		return "", err
	}
	work, err := os.MkdirTemp(cache, "copy-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)
	if err := os.CopyFS(work, os.DirFS(source)); err != nil {
		return "", err
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(work, name), []byte(text), 0o644); err != nil {
			return "", err
		}
	}
	if err := os.Rename(work, dir); err != nil && !os.IsExist(err) { // another process may have been faster
		return "", err
	}
	return dir, nil
}

// copyPath runs no command and reads no file if the library has a Version, because every process
// that opens a server's target calls it.
func (l Library) copyPath(ctx context.Context, cache string) (dir string, err error) {
	release := l.Module + "@" + l.Version
	if l.Version == "" {
		if release, err = l.Source(ctx); err != nil {
			return "", err
		}
	}
	key := fmt.Appendf(nil, "%q %q %q", release, switchSource, l.Fixes)
	for _, m := range l.Mutants {
		key = fmt.Appendf(key, "%q %q", m.Name, m.Edits)
	}
	return filepath.Join(cache, fmt.Sprintf("%s-%.8x", l.Name, sha256.Sum256(key))), nil
}
