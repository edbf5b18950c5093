package gobuild

import (
	"encoding/json"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/internal/world/codecoverage"
)

// splitCoverFlags removes -cover and -coverpkg from flags. Coverage is on unless -cover turns it off.
func splitCoverFlags(flags []string) (rest []string, patterns string, enabled bool) {
	enabled = true
	for i := 0; i < len(flags); i++ {
		switch name, value, joined := flagAt(flags, i); name {
		case "cover":
			on, err := strconv.ParseBool(value)
			if enabled = on || !joined; joined && err != nil {
				rest = append(rest, flags[i]) // the go command reports it
			}
		case "coverpkg":
			if patterns = value; !joined {
				i++
			}
		default:
			rest = append(rest, flags[i])
		}
	}
	return rest, patterns, enabled
}

// withCoverage returns the flags with which the last of the packages measures its coverage, and writes the directories of the sources
// beside output. The default is to cover the packages of its own module. The pattern "all" leaves out the standard
// library, because the cover tool cannot read the files of an overlay.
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
		if dirs[p.ImportPath] = p.Dir; all || patterns == "" && p.Module == packages[len(packages)-1].Module {
			covered = append(covered, p.ImportPath)
		}
	}
	if len(covered) == 0 {
		return flags, nil
	}
	text, err := json.Marshal(dirs)
	if err != nil {
		return nil, err
	}
	return append(flags, "-coverpkg="+strings.Join(covered, ",")), os.WriteFile(output+codecoverage.SourcesSuffix, text, 0o600)
}
