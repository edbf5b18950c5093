// Package project records what replays a run, relative to the user's project, and finds it again in another checkout.
//
// The root of a project is the nearest directory that has a go.mod or a .git.
package project

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A Source is the part of trial.json that names the run's files and its test.
type Source struct {
	Target   File `json:"target,omitzero"`
	Workload File `json:"workload,omitzero"`
	Test     Test `json:"test,omitzero"`
}

// A Test is one call of package rashomontest in a Go test, and how the test was built.
type Test struct {
	Package string `json:"package,omitempty"` // import path, or "." if it is unknown
	Hunt    bool   `json:"hunt,omitempty"`    // always set; without it, release 0.8.0 expects another kind of worker
	Call    int    `json:"call,omitempty"`    // counts the test's calls of package rashomontest, from 1
	Tags    string `json:"tags,omitempty"`
	LDFlags string `json:"ldflags,omitempty"`
}

// BuildFlags returns the flags of go test that build the test as it was built.
func (t Test) BuildFlags() (flags []string) {
	if t.Tags != "" {
		flags = append(flags, "-tags", t.Tags)
	}
	if t.LDFlags != "" {
		flags = append(flags, "-ldflags", t.LDFlags)
	}
	return flags
}

// A File names a file of a project.
type File struct {
	Path   string `json:"path"`             // relative to the project's root, with slashes
	Module string `json:"module,omitempty"` // the Go module that contains it, if any
}

// Describe names the file at an absolute path, relative to the project of the working directory. Outside any
// project it uses the file's own, or else the working directory. An empty path gives the zero File.
func Describe(path string) File {
	dir, err := os.Getwd()
	if path == "" || err != nil {
		return File{}
	}
	return describe(path, slices.Concat(roots(dir), roots(filepath.Dir(path)), []string{dir})[0])
}

func describe(path, root string) File {
	relative, err := filepath.Rel(root, path)
	if err != nil {
		return File{}
	}
	return File{filepath.ToSlash(relative), moduleOf(path)}
}

// Locate returns where a file is now. Recorded is its absolute path at the time of the run, and the result if the
// file is nowhere else.
//
// Locate looks in the projects that contain the working directory and the run directory. It prefers the former only if
// a Go module shows that it is a checkout of the same project.
func (f File) Locate(recorded, runDir string) string {
	if recorded == "" {
		return ""
	}
	work, _ := os.Getwd() // an unknown directory has no candidates
	runDir, _ = filepath.Abs(runDir)
	paths := []string{f.Path}
	if f.Path == "" { // The run is from 0.3.0 or earlier.
		if !exists(recorded) {
			paths = suffixes(recorded)
		} else {
			f.Module = moduleOf(recorded)
			if f.Module != "" {
				paths[0] = describe(recorded, roots(filepath.Dir(recorded))[0]).Path
			} else {
				return recorded
			}
		}
	}
	dirs := slices.Concat(bases(runDir), bases(work))
	if f.Module != "" {
		dirs = slices.Concat(bases(work), bases(runDir))
	}
	for _, path := range paths {
		for _, dir := range dirs {
			if found := filepath.Join(dir, filepath.FromSlash(path)); exists(found) && (f.Module == "" || moduleOf(found) == f.Module) {
				return found
			}
		}
	}
	return recorded
}

// Resolve replaces the recorded paths of the target file and the workload file with their present ones. Locating
// those again, also for a copy of the run in another directory, does not change them.
func (s *Source) Resolve(runDir string, target, workload *string) {
	*target, *workload = s.Target.Locate(*target, runDir), s.Workload.Locate(*workload, runDir)
	s.Target, s.Workload = File{}, File{}
}

// suffixes returns the relative paths with which a path ends, the longest first.
func suffixes(path string) (all []string) {
	for found := true; found; _, path, found = strings.Cut(path, string(filepath.Separator)) {
		if !filepath.IsAbs(path) {
			all = append(all, path)
		}
	}
	return all
}

// ancestors returns an absolute directory and those above it, the nearest first.
func ancestors(dir string) (all []string) {
	for ; filepath.IsAbs(dir) && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		all = append(all, dir)
	}
	return all
}

// roots returns the roots of the projects that contain dir, the nearest first.
func roots(dir string) []string {
	return slices.DeleteFunc(ancestors(dir), func(dir string) bool {
		return !exists(filepath.Join(dir, "go.mod")) && !exists(filepath.Join(dir, ".git"))
	})
}

// bases returns the directories from which the files of dir's project may be named.
func bases(dir string) []string {
	if found := roots(dir); len(found) > 0 {
		return found
	}
	return ancestors(dir)
}

// moduleOf returns the path of the Go module that contains a file, or "".
func moduleOf(path string) string {
	for _, dir := range ancestors(filepath.Dir(path)) {
		if module := ModuleIn(dir); module != "" {
			return module
		}
	}
	return ""
}

// ModuleIn returns the module path in a directory's go.mod, or "" if it has none.
func ModuleIn(dir string) string {
	text, _ := os.ReadFile(filepath.Join(dir, "go.mod"))
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) >= 2 && words[0] == "module" {
			return strings.Trim(words[1], `"`)
		}
	}
	return ""
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
