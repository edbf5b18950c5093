package runner

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/rundir"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// A session is the state of one call of [Runner.Run]. A resumed campaign has several.
type session struct {
	*Runner
	database    *campaign.Database
	lock        *os.File // keeps other processes from running the campaign
	series      map[campaign.Cell]*trialloop.Series
	previous    []campaign.Run // of the previous campaign with the same name
	began       time.Time
	spentBefore time.Duration // in earlier sessions

	mu       sync.Mutex // for status, which reads the totals while trials run
	campaign campaign.Campaign
	order    *campaign.Order
	saved    map[failure]int // number of run directories
	done     int
	invalid  int
}

// A failure is the way in which runs of a cell did not pass.
type failure struct {
	cell  campaign.Cell
	cause string // the worst anomaly, or else the verdict
}

func failureOf(run campaign.Run) failure {
	if len(run.Anomalies) > 0 {
		return failure{run.Cell, run.Anomalies[0]}
	}
	return failure{run.Cell, string(run.Verdict)}
}

// openSession starts or resumes the campaign. The caller must close the session's lock.
func (r *Runner) openSession(database *campaign.Database) (s *session, err error) {
	s = &session{Runner: r, database: database, began: time.Now(), series: map[campaign.Cell]*trialloop.Series{}, saved: map[failure]int{}}
	stored, err := database.Campaigns("")
	if err != nil {
		return nil, err
	}
	if s.campaign, err = r.options.selectCampaign(stored, s.began); err != nil {
		return nil, err
	}
	s.spentBefore, s.campaign.Trials = s.campaign.Spent, 0
	if r.options.For == 0 {
		s.campaign.Trials = len(r.cells) * r.options.Seeds
	}
	if s.lock, err = lockCampaign(r.options.Dir, s.campaign.ID); err != nil {
		return nil, err
	}
	if err := s.load(); err != nil {
		return nil, errors.Join(err, s.lock.Close())
	}
	return s, nil
}

// selectCampaign returns the stored campaign to resume, or a new one. The newest is first in stored.
func (o Options) selectCampaign(stored []campaign.Campaign, now time.Time) (campaign.Campaign, error) {
	plan := o.storedPlan()
	if i := slices.IndexFunc(stored, func(c campaign.Campaign) bool { return c.ID == o.ID || o.ID == "" && c.Name == o.Name }); i >= 0 {
		last := stored[i]
		same := last.Plan == plan && (o.Seed == 0 || o.Seed == last.Seed)
		if o.ID != "" && !same {
			return campaign.Campaign{}, fmt.Errorf("the campaign %s already exists with different settings (%s --seed %d); choose a different --id", o.ID, last.Plan, last.Seed)
		}
		if same && (o.ID != "" || !last.Ended) {
			oneline.Fprintf(o.Progress, "resuming %s\n", last.ID)
			return last, nil
		}
	}
	id := cmp.Or(o.ID, NewID(o.Name, now))
	for n := 2; slices.ContainsFunc(stored, func(c campaign.Campaign) bool { return c.ID == id }); n++ {
		id = fmt.Sprintf("%s-%d", NewID(o.Name, now), n)
	}
	return campaign.Campaign{ID: id, Name: o.Name, Plan: plan, Seed: cmp.Or(o.Seed, spec.RandomSeed()), Started: now}, nil
}

// lockCampaign creates the campaign's directory and locks it until the file is closed.
func lockCampaign(dir, id string) (*os.File, error) {
	path := filepath.Join(dir, id)
	if err := rundir.Make(path); err != nil {
		return nil, err
	}
	lock, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil {
		return nil, errors.Join(fmt.Errorf("another process is running the campaign %s; wait for it, or choose a different --id", id), lock.Close())
	}
	return lock, nil
}

// load stores the campaign, and orders its trials by what it and the previous one have found.
func (s *session) load() (err error) {
	if err := s.database.Save(s.campaign); err != nil {
		return err
	}
	weights := map[campaign.Cell]float64{}
	for _, c := range s.cells {
		weights[c.key] = c.weight
	}
	s.order = campaign.NewOrder(s.Cells(), weights, s.campaign.Seed, s.options.Seeds, s.options.Shard)
	if s.previous, err = s.database.Before(s.campaign); err != nil {
		return err
	}
	s.order.Learn(s.previous...)
	recorded, err := s.database.Runs(campaign.Filter{Campaign: s.campaign.ID})
	for _, run := range recorded {
		if run.Verdict != "" { // a trial that could not be run is run again
			s.count(run)
		}
	}
	return err
}

// count adds a finished trial to the session's totals. Once trials run, the caller must hold mu.
func (s *session) count(run campaign.Run) {
	s.order.Done(run)
	s.done++
	if run.Verdict == checker.Invalid {
		s.invalid++
	}
	if run.Dir != "" {
		s.saved[failureOf(run)]++
	}
}

// spent returns the campaign's running time over all sessions.
func (s *session) spent() time.Duration { return s.spentBefore + time.Since(s.began) }

// status returns the progress line.
func (s *session) status() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	total := ""
	if s.campaign.Trials > 0 && s.options.Shard.Of == 1 {
		total = fmt.Sprintf(" of %d", s.campaign.Trials)
	}
	return fmt.Sprintf("%6.0f s  %d%s trials, %d invalid", s.spent().Seconds(), s.done, total, s.invalid)
}
