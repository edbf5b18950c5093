package textbook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/reports/runreport"
	"github.com/rashomon-io/rashomon/workloads"
)

// atOnce is how many trials are carried out at a time: at these rates they wait more than
// they work.
const atOnce = 2

// A player carries out the trials of claims.
type player struct {
	systems  []harness.System
	worlds   map[string]cluster.World
	world    string // of setups that name none
	seed     uint64
	dir      string
	command  string // without the names of claims
	progress io.Writer

	mu             sync.Mutex
	began          time.Time
	done, expected int
	trying         []string // the trials' names
}

// play returns what was found of each claim, in their order. It ends early if ctx does;
// what was not tried then is told as such.
func (p *player) play(ctx context.Context, claims []Claim) []Judged {
	var trials errgroup.Group
	trials.SetLimit(atOnce)
	p.began = time.Now()
	untold := live.To(p.progress).Show(p.underWay)
	exhibits := make([][][]Exhibit, len(claims)) // by claim, trial and sentence
	for i, claim := range claims {
		exhibits[i] = make([][]Exhibit, claim.trials())
		p.expected += len(exhibits[i])
	}
	for i, claim := range claims {
		next := 0
		for _, setup := range claim.Setups {
			for again := range max(1, setup.Repeat) {
				into := &exhibits[i][next]
				next++
				name := fmt.Sprintf("%s-%d-%s", claim.Name, next, strings.NewReplacer(":", "-", "=", "-", ",", "-").Replace(setup.Target))
				trials.Go(func() error {
					if ctx.Err() == nil {
						*into = p.exhibit(ctx, claim, setup, p.seed+uint64(again), name)
					}
					return nil
				})
			}
		}
	}
	_ = trials.Wait() // what fails is evidence that does not count
	untold()
	var all []Judged
	for i, claim := range claims {
		all = append(all, claim.judge(exhibits[i], p.command+" "+claim.Name))
	}
	return all
}

func (c Claim) trials() (count int) {
	return xslices.Sum(c.Setups, func(setup Setup) int { return max(1, setup.Repeat) })
}

// exhibit carries out one trial, and returns its evidence for each of the claim's sentences.
func (p *player) exhibit(ctx context.Context, claim Claim, setup Setup, seed uint64, name string) []Exhibit {
	exhibits := make([]Exhibit, len(claim.Sentences))
	p.begin(name)
	trial, err := p.try(ctx, setup, seed, name, p.command+" "+claim.Name)
	for i, sentence := range claim.Sentences {
		e := &exhibits[i]
		e.Of = setup.Target
		if err != nil {
			e.Evidence = misses("%s", reports.Clean(err.Error(), 300))
			continue
		}
		e.Trial, e.Evidence = name, sentence.Seen(trial)
		if e.Counts && e.Seen {
			e.Sentence = trial.violated()
		}
	}
	p.tell(name, exhibits)
	return exhibits
}

// try carries out one trial. Its error says what it needs, if that is known.
func (p *player) try(ctx context.Context, setup Setup, seed uint64, name, command string) (*Trial, error) {
	target, err := harness.ParseTarget(p.systems, setup.Target)
	if err != nil {
		return nil, err
	}
	if setup.Change != nil {
		setup.Change(&target)
	}
	run, result, err := harness.Run(ctx, harness.Trial{
		Target: target, Workload: setup.workload(), Nemesis: setup.Faults, World: p.worlds[cmp.Or(setup.World, p.world)],
		Nodes: setup.Nodes, Rate: cmp.Or(setup.Rate, 200), Seed: seed,
		Quiet: time.Second, Duration: cmp.Or(setup.Duration, 5*time.Second), Recovery: cmp.Or(setup.Recovery, time.Second),
		Timeout: 500 * time.Millisecond,
		Dir:     filepath.Join(p.dir, name), Command: command, Report: runreport.Write,
	})
	switch {
	case ctx.Err() != nil:
		return nil, errors.New("interrupted")
	case result.Verdict != "":
		return &Trial{run, result}, nil // whatever came after the verdict
	}
	if text := err.Error(); strings.Contains(text, "not ready") || strings.Contains(text, "got an answer") {
		return nil, fmt.Errorf("%s did not start serving requests in time; the machine may be overloaded", target)
	}
	i := slices.IndexFunc(p.systems, func(s harness.System) bool { return s.Name == target.Name })
	if needs := p.systems[i].Needs; needs != "" {
		return nil, fmt.Errorf("requires %s: %w", needs, err)
	}
	return nil, err
}

func (s Setup) workload() harness.Workload {
	if s.Workload == nil {
		return workloads.Register{}
	}
	return s.Workload()
}

func (p *player) begin(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.trying = append(p.trying, name)
}

// underWay is one line.
func (p *player) underWay() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return fmt.Sprintf("%d of %d trials done; running: %s", p.done, p.expected, strings.Join(p.trying, ", "))
}

// tell says what a trial has shown, as soon as it has.
func (p *player) tell(name string, exhibits []Exhibit) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done++
	p.trying = slices.DeleteFunc(p.trying, func(other string) bool { return other == name })
	fmt.Fprintf(p.progress, "trial %d of %d, %.0f s: %s\n", p.done, p.expected, time.Since(p.began).Seconds(), name)
	for _, figures := range xslices.Distinct(xslices.Map(exhibits, func(e Exhibit) string { return e.Figures })) {
		if figures != "" {
			fmt.Fprintf(p.progress, "    %s\n", figures)
		}
	}
}

// A Judged claim is one with what was found of its sentences.
type Judged struct {
	Name     string    `json:"name"`
	Source   string    `json:"source"`
	Findings []Finding `json:"findings"`
	Command  string    `json:"command"` // repeats its trials
}

// judge weighs the evidence, which is ordered by trial and sentence.
func (c Claim) judge(exhibits [][]Exhibit, command string) Judged {
	judged := Judged{Name: c.Name, Source: c.Source, Command: command}
	for i, sentence := range c.Sentences {
		var about []Exhibit
		for _, of := range exhibits {
			if of != nil && of[i].Evidence != (Evidence{}) {
				about = append(about, of[i])
			}
		}
		judged.Findings = append(judged.Findings, sentence.judge(about))
	}
	return judged
}

// A Textbook is what was found of all claims: the whole of textbook.json.
type Textbook struct {
	Version int           `json:"version"`
	Command string        `json:"command"`
	World   string        `json:"world"`
	Seed    uint64        `json:"seed"`
	Began   time.Time     `json:"began"`
	Took    time.Duration `json:"took_ns"`
	Claims  []Judged      `json:"claims"`
}

// File is a textbook's data, in its directory.
const File = "textbook.json"
