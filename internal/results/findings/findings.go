// Package findings holds what the page of a hunt or a campaign shows. Its texts come from runs, and are not escaped.
package findings

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
)

// MaxSeeds limits the seeds that a [Tally] lists.
const MaxSeeds = 500

// A Hunt is the content of a hunt's page.
type Hunt struct {
	Target, Subtitle string
	Verdict          checker.Conformance
	Reason           string
	Counts           [][]string // pairs of name and value
	Groups           []Group
	Tally
	NotTested []string
	// Coverage has sentences about what the trials reached. Functions and ErrorPaths never ran, and Rare are functions that seldom did.
	Coverage, Functions, ErrorPaths, Rare []string
	// Episodes count the pairs of choices that have taken effect.
	Episodes []Grid
}

// A Grid is a table whose rows begin with their names.
type Grid struct {
	Title  string
	Header []string
	Rows   [][]string
}

// A Group is one finding. Its fields are those of reports.Group.
type Group struct {
	Title, Subtitle        string
	Verdict, Mood          string
	Notes                  []string
	Dir, Smaller, Sentence string
	Others                 []string
	Commands               []string
}

// A Seed is the outcome of one trial.
type Seed struct {
	Seed              uint64
	Verdict           checker.Conformance
	Outcome           string // the anomalies, or why there is no verdict
	Workload, Command string
	Nodes, Operations int
	Faults            map[string]int // by family
	Dir               string         // empty unless the run was saved
}

// A Tally counts all seeds, and lists some.
type Tally struct {
	// Seeds lists failing seeds, then inconclusive ones, then passing ones, and is cut off after MaxSeeds.
	Seeds             []Seed
	All               Count
	Faults, Workloads map[string]Count // by name
}

// A Count is a number of seeds, and how many of them failed.
type Count struct{ Seeds, Failed int }

// Add counts a seed.
func (t *Tally) Add(seed Seed) {
	if t.Faults == nil {
		t.Faults, t.Workloads = map[string]Count{}, map[string]Count{}
	}
	count := func(c Count) Count {
		if seed.Verdict == checker.NotAsClaimed {
			c.Failed++
		}
		return Count{c.Seeds + 1, c.Failed}
	}
	t.All = count(t.All)
	if seed.Workload != "" {
		t.Workloads[seed.Workload] = count(t.Workloads[seed.Workload])
	}
	for family := range seed.Faults {
		t.Faults[family] = count(t.Faults[family])
	}
	order := []checker.Conformance{checker.NotAsClaimed, checker.Undecided, checker.AsClaimed}
	i, _ := slices.BinarySearchFunc(t.Seeds, seed, func(a, b Seed) int {
		return cmp.Or(cmp.Compare(slices.Index(order, a.Verdict), slices.Index(order, b.Verdict)), cmp.Compare(a.Seed, b.Seed))
	})
	t.Seeds = slices.Insert(t.Seeds, i, seed)
	t.Seeds = t.Seeds[:min(len(t.Seeds), MaxSeeds)]
}
