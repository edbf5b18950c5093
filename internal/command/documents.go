package command

import (
	"errors"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/campaign/runner"
	"github.com/rashomon-io/rashomon/internal/diagnose/shrink"
	"github.com/rashomon-io/rashomon/internal/hunting"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
)

// These types are what --json prints where no stored file has the right shape. Like the stored
// formats, they may gain fields but must not lose or rename any.

// conformanceOf returns the as_claimed field of a command that ends with err.
func conformanceOf(err error) checker.Conformance {
	switch {
	case err == nil:
		return checker.AsClaimed
	case errors.Is(err, ErrNotAsClaimed):
		return checker.NotAsClaimed
	}
	return checker.Undecided
}

// orEmpty makes a list encode as [] rather than null.
func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

type huntDocument struct {
	Target    string              `json:"target"`
	AsClaimed checker.Conformance `json:"as_claimed"`
	Trials    int                 `json:"trials"`
	Faults    map[string]int      `json:"faults"`
	Findings  []findingDocument   `json:"findings"`
	// These count trials by reason.
	Vacuous   map[string]int `json:"vacuous"`
	Undecided map[string]int `json:"undecided"`
	NotRun    map[string]int `json:"not_run"`
	// Nondeterminism describes how two runs of one seed differed, if any did.
	Nondeterminism string `json:"nondeterminism,omitempty"`
	Report         string `json:"report,omitempty"`
	FirstSeed      uint64 `json:"first_seed"`
	// NeverHappened names the sometimes assertions that held in no seed.
	NeverHappened []string `json:"never_happened,omitempty"`
	// Unexpected names every kind of violation that the claim does not allow.
	Unexpected []string              `json:"unexpected,omitempty"`
	Promises   checker.Promises      `json:"promises,omitempty"`
	NotTested  counts.NotTested      `json:"not_tested,omitempty"`
	Code       *hunting.CodeCoverage `json:"code,omitempty"`
	// Allowed counts the seeds with each anomaly that the claim allows. LostCommits counts the updates that were certainly lost.
	Allowed     map[string]int `json:"allowed,omitempty"`
	LostCommits int            `json:"lost_commits,omitempty"`
	// Avoided counts the seeds that left out each kind of event.
	Avoided map[string]int `json:"avoided,omitempty"`
}

type findingDocument struct {
	ID        string `json:"id,omitempty"`
	Title     string `json:"title"`
	Expected  bool   `json:"expected"`
	Seeds     int    `json:"seeds"`
	Sentence  string `json:"sentence"`
	Dir       string `json:"dir"`
	ShrunkDir string `json:"shrunk_dir,omitempty"`
	Command   string `json:"command"`
	// Seed is the lowest seed with the finding. LastFaults counts seeds by the last fault before the violation.
	Seed       uint64            `json:"seed"`
	LastFaults map[string]int    `json:"last_faults"`
	Others     []exampleDocument `json:"others,omitempty"`
}

// An exampleDocument is the saved run of a further anomaly in a finding.
type exampleDocument struct {
	Title    string `json:"title"`
	Sentence string `json:"sentence"`
	Dir      string `json:"dir"`
	Command  string `json:"command"`
}

func (f findings) document(target, report string, outcome error) huntDocument {
	document := huntDocument{
		Target: target, AsClaimed: conformanceOf(outcome), Trials: f.Trials, Faults: f.Faults, Findings: []findingDocument{},
		Vacuous: f.Vacuous, Undecided: f.Undecided, NotRun: f.NotRun, Nondeterminism: f.Nondeterminism, Report: report,
		FirstSeed: f.FirstSeed, NeverHappened: f.NeverHappened, Unexpected: f.Unexpected, Promises: f.Promises, NotTested: f.NotTested, Code: f.Code,
		Allowed: f.Allowed, LostCommits: f.LostCommits, Avoided: f.Avoided,
	}
	for _, s := range f.Findings {
		finding := findingDocument{
			Title: s.Title(), Expected: s.Expected, Seeds: s.Seeds, Sentence: s.Violation.Sentence, Dir: s.Dir, ShrunkDir: s.ShrunkDir, Command: s.Command,
			ID: s.ID, Seed: s.FirstSeed, LastFaults: s.LastFaults,
		}
		for _, other := range s.Others {
			finding.Others = append(finding.Others, exampleDocument{other.Title(), other.Violation.Sentence, other.Dir, other.Command})
		}
		document.Findings = append(document.Findings, finding)
	}
	return document
}

type shrinkDocument struct {
	Anomaly string      `json:"anomaly"`
	Tries   int         `json:"tries"`
	From    shrink.Size `json:"from"`
	// The other fields are absent or zero if the violation did not recur.
	To         *shrink.Size    `json:"to,omitempty"`
	Replays    int             `json:"replays"`
	Reproduced int             `json:"reproduced"`
	Dir        string          `json:"dir,omitempty"`
	Command    string          `json:"command,omitempty"`
	TestDir    string          `json:"test_dir,omitempty"`
	Result     *checker.Result `json:"result,omitempty"`
}

type campaignDocument struct {
	ID           string                `json:"id"`
	Name         string                `json:"name"`
	AsClaimed    checker.Conformance   `json:"as_claimed"`
	Trials       int                   `json:"trials"`
	Missing      int                   `json:"missing"`
	Combinations []combinationDocument `json:"combinations"`
	Code         []runner.CodeCoverage `json:"code,omitempty"`
	Report       string                `json:"report,omitempty"`
}

type cellDocument struct {
	Target   string `json:"target"`
	Workload string `json:"workload"`
	Nemesis  string `json:"nemesis"`
	World    string `json:"world"`
}

func newCellDocument(c campaign.Cell) cellDocument {
	return cellDocument{Target: c.Target, Workload: c.Workload, Nemesis: c.Nemesis, World: c.World}
}

type combinationDocument struct {
	cellDocument
	Trials       int            `json:"trials"`
	NotRun       int            `json:"not_run"`
	Invalid      int            `json:"invalid"`
	NotAsClaimed int            `json:"not_as_claimed"`
	Undecided    int            `json:"undecided"`
	Anomalies    map[string]int `json:"anomalies"`
	NewAnomalies []string       `json:"new_anomalies,omitempty"`
	Worst        trialDocument  `json:"worst"`
}

func newCampaignDocument(dir string, c campaign.Campaign, tallies []campaign.Tally) *campaignDocument {
	document := &campaignDocument{ID: c.ID, Name: c.Name, Combinations: []combinationDocument{}}
	for _, t := range tallies {
		combination := combinationDocument{
			cellDocument: newCellDocument(t.Cell), Trials: t.Trials, NotRun: t.Failures, Invalid: t.Invalid, NotAsClaimed: t.Broken,
			Undecided: t.Undecided, Anomalies: map[string]int{}, Worst: newTrialDocument(dir, t.Worst),
		}
		for _, count := range t.Anomalies {
			combination.Anomalies[count.Anomaly] = count.Runs
			if count.New {
				combination.NewAnomalies = append(combination.NewAnomalies, count.Anomaly)
			}
		}
		document.Trials += t.Trials
		document.Combinations = append(document.Combinations, combination)
	}
	return document
}

// A trialDocument is one trial of a campaign. It has no verdict if the trial could not be run.
type trialDocument struct {
	Campaign string `json:"campaign"`
	cellDocument
	Seed      uint64              `json:"seed"`
	Started   time.Time           `json:"started"`
	Took      time.Duration       `json:"took_ns"`
	Verdict   checker.Verdict     `json:"verdict,omitempty"`
	AsClaimed checker.Conformance `json:"as_claimed,omitempty"`
	Anomalies []string            `json:"anomalies"`
	Sentence  string              `json:"sentence,omitempty"`
	Reason    string              `json:"reason,omitempty"`
	Dir       string              `json:"dir,omitempty"`
	ShrunkDir string              `json:"shrunk_dir,omitempty"`
	Command   string              `json:"command,omitempty"`
}

// newTrialDocument describes a run in the database in dir.
func newTrialDocument(dir string, run campaign.Run) trialDocument {
	document := trialDocument{
		Campaign: run.Campaign, cellDocument: newCellDocument(run.Cell), Seed: run.Seed, Started: run.Started, Took: run.Took,
		Verdict: run.Verdict, AsClaimed: run.AsClaimed, Anomalies: orEmpty(run.Anomalies), Sentence: run.Sentence, Reason: run.Why, Command: run.Command,
	}
	if run.Dir != "" {
		document.Dir = filepath.Join(dir, run.Dir)
	}
	if run.Smaller != "" {
		document.ShrunkDir = filepath.Join(dir, run.Smaller)
	}
	return document
}

// A jobDocument describes a campaign on Kubernetes.
type jobDocument struct {
	Job          string `json:"job"`
	Namespace    string `json:"namespace,omitempty"`
	Finished     bool   `json:"finished"`
	MergeCommand string `json:"merge_command,omitempty"`
	Manifests    string `json:"manifests,omitempty"` // with --dry-run
}

type checkTargetDocument struct {
	Target      string        `json:"target"`
	World       string        `json:"world"`
	Nodes       int           `json:"nodes"`
	Startup     time.Duration `json:"startup_ns"`
	Working     []string      `json:"working"`
	Unsupported []string      `json:"unsupported"`
	Lacks       []string      `json:"lacks"`
	Leader      string        `json:"leader,omitempty"`
	Restart     time.Duration `json:"restart_ns,omitempty"`
	Problems    []string      `json:"problems"`
	Logs        string        `json:"logs,omitempty"`
}

type versionDocument struct {
	Name     string `json:"name"`
	Version  string `json:"version"`
	Commit   string `json:"commit,omitempty"`
	Modified bool   `json:"modified"`
	Rashomon string `json:"rashomon,omitempty"` // the version that a custom command was built with
	Go       string `json:"go"`
}

type imageDocument struct {
	Name  string `json:"name"`
	Image string `json:"image,omitempty"`
}

type initDocument struct {
	Files   []string `json:"files"`
	Notes   []string `json:"notes"`
	Command string   `json:"command"`
}
