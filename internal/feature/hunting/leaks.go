package hunting

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/family"
	"github.com/rashomon-io/rashomon/internal/record/faulttext"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

// censusSeconds are when the trial for leaks lists the goroutines and descriptors: before a minute of faults, after each of its
// faultPeriods, after recovery, after a minute of load without faults, and after most timeouts have expired.
var censusSeconds = []time.Duration{2, 12, 22, 32, 42, 52, 62, 80, 140, 380}

const faultPeriods, leastLeaked = 6, 8

// stackTrace matches a stack trace, and captures its ID, its state, and the function, goroutine and line that created it.
var stackTrace = regexp.MustCompile(`(?m)^goroutine (\d+) \[(.*)\n(?:.+\n)*?created by (\S+) in goroutine (\d+)\n\t(\S+)`)

// checkLeaks warns of goroutines and descriptors that the faults leave behind. It kills only one node, so that the others keep theirs.
// If the system must survive these faults, a violation is a finding like that of a seed.
func (s *search) checkLeaks(ctx context.Context, totals *tally, mustSurvive bool) error {
	defer live.To(s.options.Progress).Time("looking for leaks", "%.0f s so far …")()
	r := &totals.Result
	var faults []string
	add := func(row *family.Row, victims string) {
		if r.Faults[row.Name] > 0 {
			faults = append(faults, faulttext.Fault{Family: row.Name, Shape: victims}.String())
		}
	}
	add(family.Partition, "")
	add(family.Pause, "")
	add(family.Kill, "n1")
	if len(faults) == 0 {
		return nil
	}
	plan := inspect.Plan{Census: xslices.Map(censusSeconds, func(n time.Duration) time.Duration { return n * time.Second })}
	run, release := s.runExtra(ctx, s.workers.Binary, spec.Trial{
		Nemesis: faulttext.Join(faults...), Interval: time.Second, Rate: 10, Warmup: 2 * time.Second, Duration: time.Minute, Recovery: 320 * time.Second,
	}, &plan)
	defer release() // It removes a temporary directory.
	if mustSurvive && run.Result.AsClaimed == checker.NotAsClaimed {
		_, err := totals.add(run)
		return err
	}
	names, _ := fs.Glob(os.DirFS(run.Dir), path.Join(history.LogsDir, "*", inspect.CensusFile+"*")) // the pattern is valid
	if run.Err != nil || run.Result.AsClaimed == checker.NotAsClaimed || len(names) == 0 {
		r.skipped = append(r.skipped, "leaks, because this trial failed: "+run.Manifest.Command)
		return nil
	}
	for _, name := range names {
		text, _ := fs.ReadFile(os.DirFS(run.Dir), name)
		r.Leak = cmp.Or(r.Leak, describeLeak(path.Base(path.Dir(name)), string(text)))
	}
	return nil
}

// describeLeak returns the warning about one life of a node, or "".
func describeLeak(node, text string) string {
	const warning = "%s leak: the faults added %d on %s that remained 5 minutes later, %s by %s"
	censuses := strings.Split(strings.TrimSuffix(text, "\f"), "\f")
	if len(censuses) != len(censusSeconds) { // the life was too short
		return ""
	}
	if origin, count := leakIn(goroutineBirths(censuses)); count > 0 {
		return fmt.Sprintf(warning, "goroutines", count, node, "created", origin)
	}
	// Faults replace the connections of a pool, but do not add to them.
	descriptors := xslices.Map(censuses, inspect.Descriptors)
	births := descriptorBirths(descriptors)
	origin, count := leakIn(births)
	before := xslices.Count(descriptors[0], func(d inspect.Descriptor) bool { return d.Origin == origin })
	if count > 0 && len(births[origin]) >= before+leastLeaked {
		return fmt.Sprintf(warning, "descriptors", count, node, "opened", origin)
	}
	return ""
}

// births has the first census of each goroutine or descriptor of the last one, by the line that created it.
type births map[string][]int

func (b births) add(origin, name string, censuses []string) {
	b[origin] = append(b[origin], slices.IndexFunc(censuses, func(census string) bool { return strings.Contains(census, name+" [") }))
}

// A goroutine is an entry of a census.
type goroutine struct {
	id, parent     string
	function, line string // that created it
	reads          bool   // it waits for input on a connection
}

func goroutinesIn(census string) []goroutine {
	return xslices.Map(stackTrace.FindAllStringSubmatch(census, -1), func(match []string) goroutine {
		stack, state := match[0], match[2]
		reads := strings.HasPrefix(state, "IO wait") && !strings.Contains(stack, ".Accept(")
		return goroutine{id: match[1], function: match[3], parent: match[4], line: match[5], reads: reads}
	})
}

// sharesConnection reports whether g is the reader, its child or its parent, or was created by its parent at another line.
func (g goroutine) sharesConnection(reader goroutine) bool {
	const mainID = "1"
	sibling := g.parent == reader.parent && g.parent != mainID && g.line != reader.line
	return g.id == reader.id || g.parent == reader.id || g.id == reader.parent || sibling
}

// goroutineBirths ignores the goroutines of open connections, which a pool may keep for good.
func goroutineBirths(censuses []string) births {
	result, found := births{}, goroutinesIn(censuses[len(censuses)-1])
	readers := xslices.Filter(found, func(g goroutine) bool { return g.reads })
	for _, g := range found {
		if !slices.ContainsFunc(readers, g.sharesConnection) {
			result.add(fmt.Sprintf("%s (%s)", path.Base(g.function), path.Base(g.line)), "goroutine "+g.id, censuses)
		}
	}
	return result
}

func descriptorBirths(censuses [][]inspect.Descriptor) births {
	result := births{}
	for _, d := range censuses[len(censuses)-1] {
		first := slices.IndexFunc(censuses, func(census []inspect.Descriptor) bool { return slices.Contains(census, d) })
		result[d.Origin] = append(result[d.Origin], first)
	}
	return result
}

// leakIn returns the origin that most periods of faults added to, and that the load alone did not.
func leakIn(b births) (origin string, count int) {
	const leastPeriods, control = 4, faultPeriods + 2
	for _, candidate := range slices.Sorted(maps.Keys(b)) {
		added := xslices.Filter(b[candidate], func(period int) bool { return 0 < period && period <= faultPeriods })
		if len(added) >= max(leastLeaked, count+1) && len(xslices.Distinct(added)) >= leastPeriods && !slices.Contains(b[candidate], control) {
			origin, count = candidate, len(added)
		}
	}
	return origin, count
}
