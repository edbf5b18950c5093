package mix

import (
	"cmp"
	"math"
	"regexp"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/worker"
)

// A tempo is a factor by which a seed stretches its schedule. The durations in this package suit
// election timeouts of about 250 ms. An unmodified server usually has its production timeouts, of one
// to ten seconds, and would not notice most faults of that length.
type tempo int

var tempos = []option[tempo]{{1, 3}, {4, 5}, {12, 2}}

const (
	longestStretched   = time.Minute
	longestSync        = 40 * ms // or a store that syncs each write alone could not work off its backlog
	leastStretchedRate = 20
	usualTimeout       = 250 * ms // what a trial derives for a fast system
)

// isUnmodified reports whether the target's nodes are given as [cluster.Program.Main] or Package.
func isUnmodified(target harness.Target) bool {
	const node, address = "n1", "127.0.0.1:1"
	place := cluster.Place{
		World: sim.World().Name(), Node: node, Listen: address, Peers: map[cluster.Node]string{node: address},
		Ports: map[string]cluster.Port{}, Public: map[cluster.Node]map[string]string{node: {}},
	}
	place.Settings, _ = target.ResolveSettings(nil) // a trial reports invalid settings
	for _, port := range target.Ports {
		place.Ports[port], place.Public[node][port] = cluster.Port{Listen: address, Public: address}, address
	}
	program, err := cluster.Spec{Program: target.Program}.ProgramAt(place)
	return err == nil && program.Main != nil || worker.UsesPackages(target)
}

var durationOption = regexp.MustCompile(`:(for|every|after|delay)=\d[^:]*`)

// stretchWord multiplies the durations in the options of a nemesis word.
func (factor tempo) stretchWord(word string) string {
	fault, _, _ := strings.Cut(word, "@")
	return durationOption.ReplaceAllStringFunc(fault, func(option string) string {
		key, value, _ := strings.Cut(option, "=")
		d, _ := time.ParseDuration(value) // this package formatted it
		return key + "=" + (d * time.Duration(factor)).String()
	}) + word[len(fault):]
}

// stretch slows down a trial whose faults consist of the words. It keeps the rate and the timeout if
// they are fixed, and otherwise about the number of operations.
func (factor tempo) stretch(t spec.Trial, words []string, fixed spec.Trial) spec.Trial {
	if factor == 1 || len(words) == 0 {
		return t
	}
	stretched := make([]string, len(words))
	for i, word := range words {
		stretched[i] = factor.stretchWord(word)
	}
	t.Nemesis = strings.Join(stretched, ",")
	t.Interval *= time.Duration(factor)
	t.Duration = cmp.Or(fixed.Duration, min(t.Duration*time.Duration(factor), longestStretched))
	t.Timeout = cmp.Or(fixed.Timeout, cmp.Or(t.Timeout, usualTimeout)*time.Duration(factor))
	t.Rate = cmp.Or(fixed.Rate, max(math.Round(t.Rate/float64(factor)), leastStretchedRate))
	return t
}
