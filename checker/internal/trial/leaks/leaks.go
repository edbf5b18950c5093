// Package leaks finds the goroutines and descriptors that faults have left behind, in the files of package census.
package leaks

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/census"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

const leastLeaked = 8

// stackTrace matches a stack trace, and captures its ID, its state, and the function, goroutine and line that created it.
var stackTrace = regexp.MustCompile(`(?m)^goroutine (\d+) \[(.*)\n(?:.+\n)*?created by (\S+) in goroutine (\d+)\n\t(\S+)`)

// Check returns the first leak of a run, if it has censuses.
func Check(run *history.Run) []anomaly.Violation {
	if run.Dir == "" || !run.Manifest.Defaults.Has(defaults.NoLeaks) {
		return nil
	}
	dir := os.DirFS(run.Dir)
	names, _ := fs.Glob(dir, path.Join(history.LogsDir, "*", census.File+"*")) // The pattern is valid.
	for _, name := range names {
		text, _ := fs.ReadFile(dir, name) // What cannot be read shows no leak.
		sentence := describeLeak(path.Base(path.Dir(name)), string(text), len(run.Nodes())-1)
		if sentence == "" {
			continue
		}
		if !policy.Of(run.Manifest.Claim).Allows(anomaly.Leak) {
			sentence += " " + policy.Allow(anomaly.Leak).Advice(run.Manifest)
		}
		return []anomaly.Violation{{Anomaly: anomaly.Leak, Time: census.Times[len(census.Times)-1], Sentence: sentence}}
	}
	return nil
}

// describeLeak returns a sentence on a leak in one life of a node, or "".
func describeLeak(node, text string, peers int) string {
	const sentence = "The faults added %d %s on %s that remained 5 minutes later, %s by %s."
	censuses := strings.Split(strings.TrimSuffix(text, "\f"), "\f")
	if len(censuses) != len(census.Times) { // the life was too short
		return ""
	}
	if origin, count := leakIn(goroutineBirths(censuses)); count > 0 {
		return fmt.Sprintf(sentence, count, "goroutines", node, "created", origin)
	}
	descriptors := xslices.Map(censuses, census.Descriptors)
	births := descriptorBirths(descriptors)
	maps.DeleteFunc(births, func(origin string, _ []int) bool { return mayBePool(origin, descriptors, peers) })
	if origin, count := leakIn(births); count > 0 {
		return fmt.Sprintf(sentence, count, "descriptors", node, "opened", origin)
	}
	return ""
}

// mayBePool reports whether the descriptors of an origin grew no more than a pool of connections does. A pool closes some
// of its connections, and may gain several for each peer that comes to lead.
func mayBePool(origin string, censuses [][]census.Descriptor, peers int) bool {
	const pooledPerPeer = 8
	open := xslices.Map(censuses, func(all []census.Descriptor) []census.Descriptor {
		return xslices.Filter(all, func(d census.Descriptor) bool { return d.Origin == origin })
	})
	first, last := open[0], open[len(open)-1]
	growth := len(last) - len(first)
	closesSome := slices.ContainsFunc(slices.Concat(open...), func(d census.Descriptor) bool { return !slices.Contains(last, d) })
	return growth < leastLeaked || closesSome && growth <= pooledPerPeer*peers
}

// births has the first census of each goroutine or descriptor of the last one, by the line that created it.
type births map[string][]int

func (b births) add(origin, name string, censuses []string) {
	b[origin] = append(b[origin], slices.IndexFunc(censuses, func(text string) bool { return strings.Contains(text, name+" [") }))
}

// A goroutine is an entry of a census.
type goroutine struct {
	id, parent     string
	function, line string // that created it
	reads          bool   // it waits for input on a connection
}

func goroutinesIn(text string) []goroutine {
	return xslices.Map(stackTrace.FindAllStringSubmatch(text, -1), func(match []string) goroutine {
		stack, state := match[0], match[2]
		reads := strings.HasPrefix(state, "IO wait") && !strings.Contains(stack, ".Accept(")
		return goroutine{id: match[1], function: match[3], parent: match[4], line: match[5], reads: reads}
	})
}

// sharesConnection reports whether g is the reader, its child or its parent, or was created by its parent at another line.
func (g goroutine) sharesConnection(reader goroutine) bool {
	const mainID = "1"
	sibling := g.parent == reader.parent && g.parent != mainID && g.line != reader.line
	childOrParent := g.parent == reader.id || g.id == reader.parent
	return g.id == reader.id || childOrParent || sibling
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

func descriptorBirths(censuses [][]census.Descriptor) births {
	result := births{}
	for _, d := range censuses[len(censuses)-1] {
		first := slices.IndexFunc(censuses, func(open []census.Descriptor) bool { return slices.Contains(open, d) })
		result[d.Origin] = append(result[d.Origin], first)
	}
	return result
}

// leakIn returns the origin that most periods of faults added to, and that the load alone did not.
func leakIn(b births) (origin string, count int) {
	const leastPeriods, control = 4, census.FaultPeriods + 2
	for _, candidate := range slices.Sorted(maps.Keys(b)) {
		added := xslices.Filter(b[candidate], func(period int) bool { return 0 < period && period <= census.FaultPeriods })
		if len(added) >= max(leastLeaked, count+1) && len(xslices.Distinct(added)) >= leastPeriods && !slices.Contains(b[candidate], control) {
			origin, count = candidate, len(added)
		}
	}
	return origin, count
}
