package checker

import (
	"context"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/keyvalues"
	"github.com/rashomon-io/rashomon/checker/internal/models/leases"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// KV is the model of key-value stores with range reads and conditional transactions (see package kv). An operation's
// Key is its namespace, and each put must have its own value. Valid means strictly serializable.
//
// If every acknowledged operation reports a revision, the check replays them in that order, in nearly linear time.
// Otherwise it searches for an order, which can run out of time. A claim that allows "inconsistent snapshot" asks
// only that each key be linearizable.
var KV = kvModel(modeltable.KV, false)

// Watch is KV with watches. Their events must be ordered, unique, complete and atomic per transaction, and must
// arrive once the faults are over. Each of these properties has its own anomaly, which a claim can allow.
var Watch = kvModel(modeltable.Watch, true)

func kvModel(row *modeltable.Model, watches bool) Model {
	return Model{
		name: row.Name, kinds: row.Operations, json: true, engines: []Engine{Polynomial},
		judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
			report := keyvalues.Decide(ctx, run, options.Budget.court(), watches)
			result.take(report.Answer)
			result.NotTested = report.NotTested
			if result.Verdict != Unknown {
				result.leave(report.Gaps...)
			}
		},
	}
}

// Lease is the model of keys with a TTL: grant, renew and get. A key must not disappear while its renewals are
// acknowledged in time, must disappear within twice its TTL and 20 s of its last renewal and the last fault, and
// must not return, neither for a read nor for a renewal.
var Lease = Model{
	name: modeltable.Lease.Name, promise: "the deadlines of leases", json: true, engines: []Engine{Polynomial},
	kinds: modeltable.Lease.Operations,
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, gaps := leases.Decide(ctx, run, options.Budget.court())
		result.take(answer)
		result.leave(gaps...)
		if policy.Of(run.Manifest.Claim).Allows(anomaly.StaleRead) {
			result.NotTested = counts.NotTested{{Text: "reads may be stale, so during faults only a refused renewal can show an early expiry"}}
		}
	},
}
