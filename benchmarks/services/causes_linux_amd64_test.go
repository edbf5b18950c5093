package services

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// storeBugs returns bugs of package classicbugs. Some of those need two faults, and naming either is right.
func storeBugs(tb testing.TB) (bugs []bug) {
	const network = "partition,lostreply,pause,latency,loss,flaky,slow,kill,stop,powerloss"
	for _, row := range [][2]string{
		{"bug=group-commit", "powerloss,eio"}, // A failed sync also discards what was not synced.
		{"bug=fsync-error-ignored", "eio,powerloss"},
		{"bug=dsync-covers-file", "powerloss"},
		{"bug=torn-tail-kept", "powerloss,enospc,eio,kill,stop"},
		{"bug=long-record-dropped", "kill,stop,powerloss,enospc,eio"},
		{"engine=files,bug=directory-not-synced", "powerloss"},
		{"engine=files,bug=rename-without-sync", "powerloss"},
		{"engine=files,bug=overwrite-in-place", "powerloss,kill,enospc,eio"},
		{"bug=eof-ends-message", network},
		{"bug=late-message", network},
		{"bug=reused-after-timeout", network},
		{"bug=reset-means-failed", network},
	} {
		_, name, _ := strings.Cut(row[0], "bug=")
		bugs = append(bugs, bug{name, absolute(tb, "../classicbugs/store.yaml") + ":" + row[0], strings.Split(row[1], ",")})
	}
	return bugs
}

// assess returns "right", "wrong" or "not found", and the kinds of faults that a cause names.
func (b bug) assess(found cause.Cause) (_ string, kinds []string) {
	kinds = xslices.Distinct(xslices.FilterMap(found.Events, func(e cause.Event) (string, bool) { return string(e.Kind.General()), e.Kind != "" }))
	isTrigger := func(kind string) bool {
		return slices.ContainsFunc(b.triggers, func(family string) bool { return string(identity.KindOf(family)) == kind })
	}
	needsNoFault := len(found.Faults) == 0 && !found.Restart
	switch {
	case xslices.Count(kinds, isTrigger) < len(kinds), needsNoFault && len(b.triggers) > 0:
		return "wrong", kinds
	case len(kinds) > 0, needsNoFault:
		return "right", kinds
	}
	return "not found", kinds
}

var reportRow = regexp.MustCompile(`(?m)^report +(\S+)$`)

// reported returns the directory of the run that a hunt's summary shows. Another seed may have been saved after it.
func (c command) reported(output string) string {
	c.Helper()
	row := reportRow.FindStringSubmatch(output)
	if row == nil {
		c.Fatal(output)
	}
	return filepath.Join(c.dir, filepath.Dir(row[1]))
}

// BenchmarkCauses compares the cause that a default hunt names with the bug's triggers.
func BenchmarkCauses(b *testing.B) {
	built, bugsBy := build(b, "../.."), map[string][]string{}
	for _, planted := range append(serviceBugs(b), storeBugs(b)...) {
		b.Run(planted.name, func(b *testing.B) {
			c, result := built.fresh(b), "bug not found"
			var kinds []string
			hunt := c.hunt(planted.target, "--for=90s")
			if hunt.status == 1 {
				causes := cause.Read(c.reported(hunt.output)).Causes
				if len(causes) == 0 {
					b.Fatal(hunt.output)
				}
				result, kinds = planted.assess(causes[0])
				b.Logf("%s after %v: %+v", result, hunt.took, causes[0])
			}
			entry := "`" + planted.name + "`"
			if len(kinds) > 0 {
				entry += " (" + strings.Join(kinds, ", ") + ")"
			}
			bugsBy[result] = append(bugsBy[result], entry)
		})
	}
	rows := [][]string{{"Cause", "Bugs", "Which, and the faults named"}}
	for _, result := range []string{"right", "not found", "wrong", "bug not found"} {
		rows = append(rows, []string{result, fmt.Sprint(len(bugsBy[result])), strings.Join(bugsBy[result], ", ")})
	}
	printTable(rows)
}
