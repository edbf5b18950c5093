package hunting

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worker/testlog"
)

// access matches one side of a data race, and captures its kind, and the innermost function and line outside the runtime.
const access = `(?i:previous )?(.+) at 0x.*\n(?:  (?:runtime\.|internal/|sync/).*\n.*\n)*(?:  (.+)\(\)\n +(.+:\d+).*\n)?(?:.+\n)*\n`

var raceReport = regexp.MustCompile(`WARNING: DATA RACE\n` + access + access)

// checkRaces runs the nodes as real processes with the race detector. The user has asked for a simulation, so they get
// a network of their own.
func (s *search) checkRaces(ctx context.Context, totals *tally) error {
	if err := lacksNetns(ctx); err != nil {
		totals.skipped = append(totals.skipped, "data races, which need the netns world: "+oneline.Error(err))
		return nil
	}
	defer live.To(s.options.Progress).Time("looking for data races with real processes", "%.0f s so far …")()
	goflags, _ := exec.CommandContext(ctx, "go", "env", "GOFLAGS").Output() // the build reports a broken toolchain
	binary, err := s.raceWorker(ctx)
	if err != nil {
		return err
	}
	binary.Env = append(binary.Env, "GOFLAGS=-race "+strings.TrimSpace(string(goflags)))
	faults := s.extraFaults(totals, faulttext.Fault{Family: family.Pause.Name}, faulttext.Fault{Family: family.Kill.Name})
	trial := spec.Trial{World: worldrules.Netns, Nemesis: faults, Interval: time.Second, Duration: 4 * time.Second}
	run, release := s.runExtra(ctx, binary, trial, nil)
	defer release() // It removes a temporary directory.
	command := "GOFLAGS=-race " + run.Manifest.Command
	for _, node := range run.Manifest.Nodes {
		text, _ := os.ReadFile(filepath.Join(run.Dir, history.LogsDir, node, "stderr.log"))
		found := raceReport.FindStringSubmatch(string(text))
		if found == nil || ignoresRaces(s.config.Trial.Target) {
			continue
		}
		side := func(m []string) string {
			return fmt.Sprintf("%s in %s (%s)", strings.ToLower(m[0]), path.Base(m[1]), path.Base(m[2]))
		}
		race := Example{Command: command, Violation: anomaly.Violation{Anomaly: anomaly.LogPattern}}
		race.Violation.Sentence = fmt.Sprintf("%s has a data race between the %s and the %s.", node, side(found[1:]), side(found[4:]))
		return s.addExtra(totals, run, race)
	}
	if foremost := run.Result.Foremost(run.Manifest.Claim); run.Result.AsClaimed == checker.NotAsClaimed && len(foremost) > 0 {
		return s.addExtra(totals, run, Example{Command: command, Violation: foremost[0]})
	}
	if run.Test.Status == testlog.Failed { // such as by a race in the client
		_, err = totals.add(run)
		return err
	}
	if run.Err != nil {
		totals.skipped = append(totals.skipped, "data races: "+oneline.Error(run.Err))
	}
	return nil
}

func lacksNetns(ctx context.Context) error {
	world := worldrules.Linked(worldrules.Netns)
	if world == nil {
		return errors.New("this program does not import harness/cluster/netns")
	}
	return world.Supports(ctx, cluster.KillFault)
}

func ignoresRaces(target harness.Target) bool {
	return slices.ContainsFunc(target.IgnoreLogs, func(p *regexp.Regexp) bool { return p.MatchString("WARNING: DATA RACE") })
}

// checkWantedRaces follows simulated trials that have passed under go test -race.
func (s *search) checkWantedRaces(ctx context.Context, totals *tally) error {
	if !s.wantsRaces || ctx.Err() != nil || totals.result().Conformance() != checker.AsClaimed {
		return nil
	}
	return s.checkRaces(ctx, totals)
}
