package versions

import (
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// seen returns the value that a step certainly observed.
func (s *step) seen() (value int64, ok bool) {
	if s.Kind == history.CompareAndSet {
		return s.Input.At(0), s.Outcome == history.OK
	}
	return s.value, !s.updates() && s.some
}

// phantom reports whether a step observed a state that no update had produced by its completion.
func (v *versions) phantom(s *step) bool {
	value, ok := s.seen()
	if !ok {
		return v.initialized && !s.updates()
	}
	first := v.written[value]
	return first == nil || first.Invoke > s.Complete
}

func (v *versions) phantomRead(s *step) model.Candidate {
	told := []*history.Operation{s.Operation}
	value, ok := s.seen()
	why := fmt.Sprintf("no client ever wrote %d", value)
	if first := v.written[value]; !ok {
		told, why = append(told, v.steps[0].Operation), "it had an initial value"
	} else if first != nil {
		told, why = append(told, first.Operation), fmt.Sprintf("p%d's write of %d was invoked only later", first.Process, value)
	}
	made := model.Candidate{
		Anomaly: anomaly.PhantomRead, Key: v.key, Told: told, During: sentence.SpanOf(told...), Witness: model.Copies(told...),
		Text: func(t sentence.Teller) string { return s.did(t) + ", but " + why },
	}
	return model.ByWitness(made, func(operations []history.Operation) []*step {
		return newVersions(v.key, model.Pointers(operations)).steps
	})
}

// complete adds what only a search finds, unless the confirmed violations settle the verdict. The
// anomaly is a stale read if some order explains the history once reads may be arbitrarily stale,
// and a disorder otherwise.
func (v *versions) complete(ctx context.Context, memory *court.Memory, claim policy.Policy, confirmed model.Confirmed) (model.Confirmed, error) {
	shown := map[anomaly.Name]bool{}
	for _, c := range confirmed.Candidates {
		shown[c.Anomaly] = true
		if !claim.MayAllow(c.Anomaly) {
			return confirmed, nil
		}
	}
	if shown[anomaly.Disorder] || len(shown) > 0 && claim.Allows(anomaly.Disorder) && claim.Allows(anomaly.StaleRead) {
		return confirmed, nil
	}
	rest := v.withoutPhantoms()
	if !shown[anomaly.StaleRead] {
		if explained, err := court.Linearizable[state](ctx, memory, rest.steps); err != nil || explained {
			return confirmed, err
		}
	}
	relaxed := rest.withAnyStaleness()
	explained, err := court.Linearizable[state](ctx, memory, relaxed.steps)
	var found model.Candidate
	switch {
	case err != nil && (len(shown) > 0 || claim.Allows(anomaly.Disorder) != claim.Allows(anomaly.StaleRead)):
		return confirmed, err
	case err != nil: // the name does not decide the verdict
		found = rest.disorder(ctx, memory)
	case !explained:
		found = relaxed.disorder(ctx, memory)
		if claim.Either(anomaly.Disorder, anomaly.LostCommit) != anomaly.LostCommit {
			break
		}
		if explained, err := court.Linearizable[state](ctx, memory, relaxed.withLostUpdates().steps); err != nil {
			return confirmed, err
		} else if explained {
			found.Anomaly = anomaly.LostCommit
		}
	case shown[anomaly.StaleRead]:
		return confirmed, nil
	default:
		found = rest.disorder(ctx, memory)
		found.Anomaly = anomaly.StaleRead
	}
	return model.Confirmed{Candidates: append(confirmed.Candidates, found), First: min(confirmed.First, found.Told[0].Complete)}, nil
}

// withoutPhantoms also leaves out the reads that only miss lost updates.
func (v *versions) withoutPhantoms() *versions {
	rest := *v
	rest.steps = nil
	for _, s := range v.steps {
		if kept := *s; !v.phantom(s) && !s.missesLost || s.updates() {
			kept.blind = v.phantom(s)
			rest.steps = append(rest.steps, &kept)
		}
	}
	return &rest
}

// withAnyStaleness keeps only the first read of each value and version, and lets it take effect
// as soon as the write that it saw was invoked.
func (v *versions) withAnyStaleness() *versions {
	type sighting struct {
		value, version int64
		some           bool
	}
	first, writers := map[sighting]*step{}, map[sighting]*step{}
	for _, s := range v.steps {
		key := sighting{s.value, s.version, s.some}
		if s.updates() && writers[key] == nil {
			writers[key] = s
		} else if !s.updates() && (first[key] == nil || s.Complete < first[key].Complete) {
			first[key] = s
		}
	}
	relaxed := *v
	relaxed.steps = slices.DeleteFunc(slices.Clone(v.steps), func(s *step) bool {
		return !s.updates() && first[sighting{s.value, s.version, s.some}] != s
	})
	for i, s := range relaxed.steps {
		if s.updates() {
			continue
		}
		moved := *s
		moved.earlier = s.Invoke + 1
		if writer := writers[sighting{s.value, s.version, true}]; s.some && writer != nil && s.version != history.NoVersion {
			moved.earlier = max(0, s.Invoke-writer.Invoke)
		} else if s.some {
			moved.earlier = max(0, s.Invoke-v.written[s.value].Invoke)
		}
		relaxed.steps[i] = &moved
	}
	return &relaxed
}
