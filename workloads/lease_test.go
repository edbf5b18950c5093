package workloads_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/workloads"
)

// A leaseStore notices expiries only when it serves a request.
type leaseStore struct {
	now       time.Duration
	leases    map[string]kv.Lease
	deadlines map[string]time.Duration
	// readsDelete means that a read removes an expired key, and renewalsCheck that a renewal looks at the deadline.
	readsDelete, renewalsCheck bool
}

func (s *leaseStore) GetKey(_ context.Context, key string) (kv.Result, error) {
	if s.now < s.deadlines[key] {
		return kv.Result{Entries: []kv.Entry{{Key: key, Value: s.leases[key].Value}}}, nil
	}
	if s.readsDelete {
		delete(s.leases, key)
	}
	return kv.Result{}, nil
}

func (s *leaseStore) GrantLease(_ context.Context, lease kv.Lease) (kv.Lease, error) {
	s.leases[lease.Key], s.deadlines[lease.Key] = lease, s.now+lease.TTL
	return lease, nil
}

func (s *leaseStore) RenewLease(_ context.Context, lease kv.Lease) (bool, error) {
	if _, held := s.leases[lease.Key]; !held || s.renewalsCheck && s.now >= s.deadlines[lease.Key] {
		return false, nil
	}
	s.deadlines[lease.Key] = s.now + lease.TTL
	return true, nil
}

func (*leaseStore) Close() error { return nil }

// runLeases lets four workers take turns for 8 s, and then runs their final operations one after another.
func runLeases(t *testing.T, store *leaseStore) *history.Run {
	workload, run := &workloads.Lease{}, &history.Run{}
	workers := make([]harness.Worker, 4)
	for i := range workers {
		workers[i] = harness.Worker{Index: i, Of: len(workers), Rand: rand.New(rand.NewPCG(1, uint64(i)))}
	}
	generators := workload.Generators(workers)
	invoke, err := workload.Bind(store)
	if err != nil {
		t.Fatal(err)
	}
	previous := make([]*history.Operation, len(workers))
	step := func(worker int, generator harness.Generator) bool {
		turn := harness.Turn{Now: store.now, Previous: previous[worker]}
		o, more := generator.Next(&turn)
		if !more {
			return false
		}
		store.now = max(store.now, turn.At) + 5*time.Millisecond
		o.Process, o.Invoke, o.Complete, o.Outcome = worker, store.now, store.now+1, history.OK
		if o.Output, err = invoke(t.Context(), o); err != nil {
			o.Outcome = history.Fail
		}
		previous[worker], run.History.Operations = &o, append(run.History.Operations, o)
		return true
	}
	for i := 0; store.now < 8*time.Second; i++ {
		step(i%len(workers), generators[i%len(workers)])
	}
	for i, worker := range workers {
		for final := workload.Final(worker); step(i, final); {
		}
	}
	return run
}

func TestLateRenewalsExposeLazyExpiry(t *testing.T) {
	for want, store := range map[anomaly.Name]leaseStore{
		"":                  {renewalsCheck: true},
		anomaly.Resurrected: {},
		anomaly.NoExpiry:    {readsDelete: true},
	} {
		store.leases, store.deadlines = map[string]kv.Lease{}, map[string]time.Duration{}
		result := checker.Check(t.Context(), runLeases(t, &store), checker.Lease, checker.Options{})
		switch {
		case want == "" && (result.Verdict != checker.Valid || store.now > 15*time.Second):
			t.Errorf("the correct store is %s after %v: %+v", result.Verdict, store.now, result.Violations)
		case want != "" && !slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly == want }):
			t.Errorf("got %s %+v, want %s", result.Verdict, result.Violations, want)
		}
	}
}
