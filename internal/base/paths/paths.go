// Package paths has the functions on file names that packages path and filepath lack.
package paths

import (
	"path"
	"path/filepath"
	"slices"
)

// Resolve returns name if it is absolute, and otherwise joins it to dir.
func Resolve(dir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, name)
}

// MatchAny reports whether name matches one of the patterns of [path.Match].
func MatchAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // An invalid pattern matches nothing.
		return matches
	})
}
