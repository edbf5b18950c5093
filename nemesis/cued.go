package nemesis

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// A cuedSchedule is an ordinary schedule that borrows the cues of episodes. It belongs to one faults phase, whose faults it
// remembers for [cuedSchedule.ReadReplicas].
type cuedSchedule struct {
	Schedule
	wanted cue.Wanted

	mu        sync.Mutex
	lastFault int
	outages   map[int]time.Time              // when each one in force began
	absences  map[cluster.Node]time.Duration // the longest one of each victim, which may be 0
}

// WithCues returns the nemesis for one trial whose timing nobody has set. It returns nil if the schedule has a timing of its
// own, or if outer only embeds it.
func (s Schedule) WithCues(outer any, wanted cue.Wanted) harness.Nemesis {
	_, isSchedule := outer.(Schedule)
	ownTiming := s.Interval != 0 || s.Overlap || s.Requested().Timed
	if !isSchedule || ownTiming || s.Liveness {
		return nil
	}
	s.asks = true
	wanted.Replicas = wanted.Replicas && s.allowsPromotions()
	return &cuedSchedule{Schedule: s, wanted: wanted, outages: map[int]time.Time{}, absences: map[cluster.Node]time.Duration{}}
}

// allowsPromotions reports whether the schedule has partitions of every shape and mode, and spares the data that nodes have
// synced. A node that has lost some may be unfit to lead.
func (s Schedule) allowsPromotions() bool {
	cutsFreely := func(p pick) bool {
		unrestricted := p.whole && len(p.modes) > 1 && p.selector == selector{}
		return p.family == &partition && unrestricted
	}
	losesData := func(p pick) bool { return p.family.row().LosesSyncedData() }
	return slices.ContainsFunc(s.picks, cutsFreely) && !slices.ContainsFunc(s.picks, losesData)
}

// Play implements harness.Nemesis.
func (c *cuedSchedule) Play(ctx context.Context, stage harness.Stage) error {
	if !c.wanted.Replicas {
		return c.Schedule.Play(ctx, stage)
	}
	var deleting sync.WaitGroup
	defer deleting.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	observed := stage
	observed.Record = func(e history.Event) {
		stage.Record(e)
		if beginsOutage := c.note(e); beginsOutage && c.wanted.Deletes {
			deleting.Go(func() { c.deleteDuring(ctx, stage, e) })
		}
	}
	return c.Schedule.Play(ctx, observed)
}

// note takes an event into account, and reports whether some nodes have gone away with it.
func (c *cuedSchedule) note(e history.Event) (beginsOutage bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastFault = max(c.lastFault, e.Fault)
	if e.Type == history.Inject && pacing.Disrupts(e) && len(e.Nodes) > 0 {
		c.outages[e.Fault] = time.Now()
		return true
	}
	if e.Type != history.Heal || e.Fault == 0 || e.OnlyClients() {
		return false
	}
	var away time.Duration
	if began, isOutage := c.outages[e.Fault]; isOutage {
		away = time.Since(began)
		delete(c.outages, e.Fault)
	}
	for _, node := range e.Nodes {
		c.absences[node] = max(c.absences[node], away)
	}
	return false
}

func (c *cuedSchedule) isInForce(outage int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, inForce := c.outages[outage]
	return inForce
}

// deleteDuring has keys deleted as soon as the other nodes serve during an outage, so that a snapshot may follow before its end.
func (c *cuedSchedule) deleteDuring(ctx context.Context, stage harness.Stage, outage history.Event) {
	stage.Record(cue.Away.At(outage.Nodes...))
	began := time.Now()
	for concurrently.Sleep(ctx, burst) && c.isInForce(outage.Fault) {
		if through := without(stage.Updated(time.Since(began)), outage.Nodes); len(through) > 0 {
			stage.Record(cue.Delete.At(through[0]))
			return
		}
	}
}
