package programs

import (
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
)

var (
	baselineFlag = flag.String("baseline", "", "absolute `path` of the build that BenchmarkDefaults compares with")
	currentFlag  = flag.String("current", "", "absolute `path` of the build to test (default: this checkout)")
	seedsFlag    = flag.Int("seeds", 3, "`number` of BenchmarkDefaults' runs, and of the seeds of its hunts")
	keepFlag     = flag.String("keep", "", "`directory` in which BenchmarkDefaults keeps each measurement, to use it again for the same build")
)

// A subject is a target, and the anomaly that it is known to show, if any.
type subject struct {
	name, target, runFlags string
	anomaly                anomaly.Name
}

var subjects = []subject{
	{"redis", "redis", "", anomaly.LostCommit},
	{"etcd", "etcd", "", ""},
	// Some seeds hit a real bug that ZooKeeper logs. The search for its cause would count as part of the trial.
	{"zookeeper", "zookeeper:reads=plain", " --allow log-pattern", anomaly.StaleRead},
	{"postgres", "postgres", "", ""},
}

// A measurement is the cost and the result of a run or a hunt.
type measurement struct {
	CPU    time.Duration // with that of all children
	Result struct {
		AsClaimed string `json:"as_claimed"`
		// These are of a run.
		LostCommits json.RawMessage `json:"lost_commits,omitempty"`
		StaleReads  json.RawMessage `json:"stale_reads,omitempty"`
		// These are of a hunt.
		Faults   map[string]int
		Findings []struct {
			Title string
			Seeds int
		}
	}
}

// count returns how many trials showed the anomaly and, for a run, how many operations did. A hunt
// counts each seed only under its foremost anomaly.
func (m measurement) count(name anomaly.Name) (trials, operations int) {
	for _, finding := range m.Result.Findings {
		if strings.HasPrefix(finding.Title, string(name)) {
			trials += finding.Seeds
		}
	}
	text := m.Result.StaleReads
	if name == anomaly.LostCommit {
		text = m.Result.LostCommits
	}
	var bounds struct{ Certain int }
	_ = json.Unmarshal(text, &bounds) // A hunt has no such object.
	return trials + min(bounds.Certain, 1), bounds.Certain
}

// measure runs a command, unless -keep has its measurement.
func (p project) measure(line string) (m measurement) {
	p.Helper()
	build, err := os.ReadFile(p.binary)
	p.must(err)
	kept := filepath.Join(*keepFlag, fmt.Sprintf("%.6x %s.json", sha256.Sum256(build), line))
	if text, err := os.ReadFile(kept); err == nil && *keepFlag != "" {
		p.must(json.Unmarshal(text, &m))
		return m
	}
	// The first simulation of a build may compile it again.
	p.run("run raft --world sim --nemesis none --duration 1ms --rate 20", "PASS: ")

	var progress strings.Builder
	command := p.command(line + " --world sim --json")
	command.Stderr = &progress
	output, err := command.Output()
	if json.Unmarshal(output, &m.Result) != nil || m.Result.AsClaimed == "" {
		p.Fatalf("%s has no verdict: %v\n%s", line, err, &progress)
	}
	m.CPU = command.ProcessState.UserTime() + command.ProcessState.SystemTime()
	if *keepFlag != "" {
		text, err := json.Marshal(m)
		p.must(err)
		p.must(os.MkdirAll(*keepFlag, 0o750))
		p.must(os.WriteFile(kept, text, 0o600))
	}
	return m
}

// reportBuild measures the commands with one build, and returns their CPU time.
func reportBuild(b *testing.B, label, binary string, s subject, lines []string) (cpu time.Duration) {
	p := project{b, b.TempDir(), binary}
	var trials, operations int
	for _, line := range lines {
		m := p.measure(line)
		b.Log(label, line, m.CPU.Round(time.Second/10), m.Result.AsClaimed, m.Result.Faults)
		inTrials, inOperations := m.count(s.anomaly)
		cpu += m.CPU
		trials += inTrials
		operations += inOperations
	}
	b.ReportMetric(cpu.Seconds()/float64(*seedsFlag), label+"-cpu-s/seed")
	if s.anomaly != "" {
		b.ReportMetric(float64(trials)/cpu.Minutes(), label+"-findings/cpu-min")
	}
	if operations > 0 {
		b.ReportMetric(float64(operations)/cpu.Minutes(), label+"-anomalies/cpu-min")
	}
	return cpu
}

// BenchmarkDefaults compares the CPU time and the findings of default runs and hunts with those of another build.
// Run it with -benchtime 1x.
func BenchmarkDefaults(b *testing.B) {
	if *baselineFlag == "" {
		b.Skip("needs -baseline")
	}
	current := newProject(b).binary
	for _, s := range subjects {
		compare := func(verb string, lines ...string) {
			b.Run(verb+"/"+s.name, func(b *testing.B) {
				before := reportBuild(b, "old", *baselineFlag, s, lines)
				after := reportBuild(b, "new", current, s, lines)
				b.ReportMetric(after.Seconds()/before.Seconds(), "times-cpu")
				b.ReportMetric(0, "ns/op")
			})
		}
		var runs []string
		for seed := range *seedsFlag {
			runs = append(runs, fmt.Sprintf("run %s --seed %d", s.target+s.runFlags, seed+1))
		}
		compare("run", runs...)
		compare("hunt", fmt.Sprintf("hunt %s --seed 1 --seeds %d --parallel 1 --keep-going", s.target, *seedsFlag))
	}
}
