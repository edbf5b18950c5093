package gobuild

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/paths"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// flagAt parses flags[i]. The name is empty if it is not a flag. For a flag without "=", the value
// is the next argument, which is meaningful only if the flag takes one.
func flagAt(flags []string, i int) (name, value string, joined bool) {
	if !strings.HasPrefix(flags[i], "-") {
		return "", "", false
	}
	name, value, joined = strings.Cut(strings.TrimLeft(flags[i], "-"), "=")
	if !joined && i+1 < len(flags) {
		value = flags[i+1]
	}
	return name, value, joined
}

// splitDirectory removes leading -C flags and returns the directory that they select.
func splitDirectory(flags []string) (dir string, rest []string, err error) {
	for len(flags) > 0 {
		name, value, joined := flagAt(flags, 0)
		if name != "C" {
			break
		}
		if value == "" {
			return "", nil, errors.New("the build flag -C needs a directory")
		}
		dir, flags = paths.Resolve(dir, value), flags[1:]
		if !joined {
			flags = flags[1:]
		}
	}
	for i := range flags {
		if name, _, _ := flagAt(flags, i); name == "o" || name == "n" {
			return "", nil, fmt.Errorf("the build flag -%s is not supported, because the binary is written to rashomon's cache", name)
		}
	}
	return dir, flags, nil
}

// goflagsField matches one field of GOFLAGS, which may be quoted as a whole.
var goflagsField = regexp.MustCompile(`'[^']*'|"[^"]*"|\S+`)

// allFlags returns the flags in goflags, followed by flags.
func allFlags(goflags string, flags []string) []string {
	return append(xslices.Map(goflagsField.FindAllString(goflags, -1), func(field string) string { return strings.Trim(field, `'"`) }), flags...)
}

// tagsOf returns the build tags. The last -tags flag replaces earlier ones.
func tagsOf(goflags string, flags []string) (tags []string) {
	all := allFlags(goflags, flags)
	for i := range all {
		if name, value, _ := flagAt(all, i); name == "tags" {
			tags = strings.Fields(strings.ReplaceAll(value, ",", " "))
		}
	}
	return tags
}

func withTags(goflags string, flags []string, added ...string) []string {
	tags := append(tagsOf(goflags, flags), added...)
	slices.Sort(tags)
	return append(slices.Clip(flags), "-tags="+strings.Join(slices.Compact(tags), ","))
}

// withAntithesis turns on the releases of the Antithesis SDK that do nothing by default, unless the user has
// set the tag that turns off the others.
func withAntithesis(goflags string, flags []string) []string {
	if slices.Contains(tagsOf(goflags, flags), "no_antithesis_sdk") {
		return flags
	}
	return withTags(goflags, flags, "enable_antithesis_sdk")
}

// simulationFlags returns the user's flags with those that make a binary independent of its
// directory and of the C library. The user's tags come from flags, or else from goflags.
func simulationFlags(goflags string, flags []string) ([]string, error) {
	all := allFlags(goflags, flags)
	enabled := map[string]bool{}
	for i := range all {
		switch name, value, joined := flagAt(all, i); name {
		case "overlay":
			enabled[name] = value != ""
		case "race", "msan", "asan":
			on, _ := strconv.ParseBool(value)
			enabled[name] = on || !joined
		}
	}
	for _, name := range []string{"race", "msan", "asan", "overlay"} {
		if enabled[name] {
			return nil, fmt.Errorf("the simulation does not support -%s; remove it from the build flags and GOFLAGS, or use the process world", name)
		}
	}
	return withTags(goflags, append([]string{"-trimpath", "-buildvcs=false"}, flags...), "netgo", "osusergo"), nil
}
