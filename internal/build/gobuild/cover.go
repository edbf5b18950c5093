package gobuild

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
)

// splitCoverFlags removes -cover and -coverpkg from flags. Coverage is on unless -cover turns it off.
func splitCoverFlags(flags []string) (rest []string, patterns string, enabled bool) {
	enabled = true
	for i := 0; i < len(flags); i++ {
		switch name, value, joined := flagAt(flags, i); name {
		case "cover":
			on, err := strconv.ParseBool(value)
			enabled = on || !joined
			if joined && err != nil {
				rest = append(rest, flags[i]) // the go command reports it
			}
		case "coverpkg":
			patterns = value
			if !joined {
				i++
			}
		default:
			rest = append(rest, flags[i])
		}
	}
	return rest, patterns, enabled
}

// withCoverage returns the flags with which the last of the packages measures its coverage, and writes the directories of the sources
// beside output. The default is to cover the packages of its own module and their [statefulImports]. The pattern "all"
// leaves out the standard library, because the cover tool cannot read the files of an overlay.
func withCoverage(flags []string, packages []listed, output string) ([]string, error) {
	flags, patterns, enabled := splitCoverFlags(flags)
	if !enabled {
		return append(flags, "-cover=false"), nil
	}
	covered := strings.FieldsFunc(patterns, func(r rune) bool { return r == ',' })
	all := slices.Contains(covered, "all")
	covered = slices.DeleteFunc(covered, func(pattern string) bool { return pattern == "all" })
	dirs := map[string]string{}
	for _, p := range packages {
		dirs[p.ImportPath] = p.Dir
		if all || patterns == "" && p.Module == packages[len(packages)-1].Module {
			covered = append(covered, p.ImportPath)
		}
	}
	var dependencies []string
	if patterns == "" {
		dependencies = statefulImports(packages)
	}
	if len(covered) == 0 {
		return flags, nil
	}
	text, err := json.Marshal(dirs)
	if err != nil {
		return nil, err
	}
	return append(flags, "-coverpkg="+strings.Join(append(covered, dependencies...), ",")), errors.Join(
		os.WriteFile(output+codecoverage.SourcesSuffix, text, 0o600),
		os.WriteFile(output+codecoverage.DependenciesSuffix, []byte(strings.Join(dependencies, "\n")), 0o600))
}

// statefulImports returns the packages of other modules that the last package's module imports, and that listen or store.
func statefulImports(packages []listed) (paths []string) {
	own := packages[len(packages)-1].Module
	for _, p := range packages {
		imports := func(user listed) bool { return user.Module == own && slices.Contains(user.Imports, p.ImportPath) }
		if p.Module != own && slices.ContainsFunc(packages, imports) && p.listensOrStores() {
			paths = append(paths, p.ImportPath)
		}
	}
	return paths
}

// listensOrStores reports whether a package opens a port, or both syncs files and renames or truncates them. Libraries for
// replication and storage do. Those for RPC, metrics and logging are given a listener, or only dial or append.
func (p listed) listensOrStores() bool {
	var listens, syncs, replaces bool
	for _, name := range p.GoFiles {
		text, _ := os.ReadFile(filepath.Join(p.Dir, name))
		for line := range strings.Lines(string(text)) {
			code, _, _ := strings.Cut(line, "//")
			listens = listens || strings.Contains(strings.ReplaceAll(code, "net.Listener", ""), "net.Listen")
			syncs = syncs || strings.Contains(code, ".Sync()")
			replaces = replaces || strings.Contains(code, ".Rename(") || strings.Contains(code, ".Truncate(")
		}
	}
	return listens || syncs && replaces
}
