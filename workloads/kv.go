package workloads

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// KV gets, puts and deletes twelve keys under three prefixes, reads ranges and past revisions, runs conditional
// transactions, and compacts the history, as far as its [KVClient] can. If the client reports no revisions, it moves on
// to fresh prefixes, which keeps the check fast. It also does so in a trial with Deletes, and then deletes some of the
// old keys. A *KV serves one trial at a time.
type KV struct {
	// Weights, if not nil, are the relative frequencies of kv.Get, Range, Put, Delete, Transact and Compact. Get and Put
	// need one. By default, they differ from seed to seed.
	Weights map[history.Kind]int

	known kvKnowledge
}

const kvNamespace = "kv."

// Name implements harness.Workload.
func (*KV) Name() string { return checker.KV.String() }

// Kinds implements harness.OwnKinds.
func (*KV) Kinds() history.Kinds { return kvop.Kinds }

// Generators implements harness.Workload.
func (w *KV) Generators(workers []harness.Worker) []harness.Generator {
	w.known.reset()
	mix := drawKVMix(w.Weights, workers)
	if len(workers) > 0 && workers[0].Deletes > 0 {
		mix.setDeletes(workers[0].Deletes)
		w.known.rotate()
	}
	return harness.PerWorker(func(worker harness.Worker) harness.Generator {
		return newKVGenerator(worker, kvNamespace, &w.known, mix)
	})(workers)
}

// Final implements harness.Workload: every key is read through every node.
func (w *KV) Final(worker harness.Worker) harness.Generator {
	return w.known.finalReads(kvNamespace, worker)
}

// Bind implements harness.Workload.
func (w *KV) Bind(client harness.Client) (harness.Invoke, error) {
	if err := validateKVWeights(w.Weights); err != nil {
		return nil, err
	}
	return bindKV[KVClient](w.Name(), client, &w.known)
}

// Check implements harness.Workload.
func (*KV) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	return checker.Check(ctx, run, checker.KV, options)
}

func kvRequest(kind history.Kind, key string, value int64) kvop.Request {
	return kvop.Request{Step: kv.Step{Kind: kind, Query: kv.Query{Key: key}, Value: value}}
}

// kvKinds are those that have weights.
var kvKinds = []history.Kind{kv.Put, kv.Get, kv.Range, kv.Transact, kv.Delete, kv.Compact}

// A kvMix has the weight of each of kvKinds.
type kvMix []int

// drawKVMix returns the given weights, or ones of this trial, in which any kind may be rare or dominant. A kind that is
// frequent in all trials can hide a bug in all of them, as compaction hides those that need a long history.
func drawKVMix(weights map[history.Kind]int, workers []harness.Worker) kvMix {
	if weights != nil || len(workers) == 0 {
		return xslices.Map(kvKinds, func(kind history.Kind) int { return weights[kind] })
	}
	mix := kvMix{1200, 480, 680, 880, 560, 100}
	for i, kind := range kvKinds {
		switch workers[0].Rand.IntN(4) {
		case 0:
			mix[i] *= 4
		case 1:
			mix[i] /= 4
			if kind != kv.Put && kind != kv.Get { // every store has those, and some have no others
				mix[i] /= 8
			}
		}
	}
	return mix
}

func validateKVWeights(weights map[history.Kind]int) error {
	for _, kind := range slices.Sorted(maps.Keys(weights)) {
		if !slices.Contains(kvKinds, kind) || weights[kind] < 0 || weights[kind] > 1_000_000 {
			return fmt.Errorf("weights: %s: %d (want 0 to 1000000, for one of %v)", kind, weights[kind], kvKinds)
		}
	}
	if weights != nil && (weights[kv.Put] == 0 || weights[kv.Get] == 0) {
		return errors.New("weights: put and get need a weight greater than 0")
	}
	return nil
}

// setDeletes makes deletes a percentage of the puts and deletes.
func (m kvMix) setDeletes(percent int) {
	puts, deletes := slices.Index(kvKinds, kv.Put), slices.Index(kvKinds, kv.Delete)
	updates := m[puts] + m[deletes]
	m[deletes] = updates * percent / 100
	m[puts] = updates - m[deletes]
}

func (m kvMix) draw(random *rand.Rand) (kind history.Kind) {
	total := 0
	for i, weight := range m {
		total += weight
		if weight > 0 && random.IntN(total) < weight {
			kind = kvKinds[i]
		}
	}
	return kind
}

// A kvGenerator draws the requests of one worker.
type kvGenerator struct {
	random    *rand.Rand
	namespace string
	known     *kvKnowledge
	mix       kvMix
	// Values are unique, because each worker uses its own residue class.
	value, stride int64
	prefix        string // of the last request
}

func newKVGenerator(worker harness.Worker, namespace string, known *kvKnowledge, mix kvMix) *kvGenerator {
	return &kvGenerator{random: worker.Rand, namespace: namespace, known: known, mix: mix, value: int64(worker.Index), stride: int64(worker.Of)}
}

// Next implements harness.Generator.
func (g *kvGenerator) Next(turn *harness.Turn) (history.Operation, bool) {
	if turn.Previous != nil {
		g.known.count(g.prefix, turn.Previous)
	}
	key, due := g.known.takeRetired()
	if request := kvRequest(kv.Delete, key, 0); due && g.known.supports(request) {
		g.prefix = ""
		return request.Operation(g.namespace), true
	}
	for {
		g.prefix = g.known.prefix(g.random.IntN(len(firstPrefixes)))
		if request := g.draw(g.prefix); request.Kind != "" && g.known.supports(request) {
			return request.Operation(g.namespace), true
		}
	}
}

// draw returns a request, whose Kind is empty if it would need a revision and the store has none.
func (g *kvGenerator) draw(prefix string) kvop.Request {
	switch kind := g.mix.draw(g.random); kind {
	case kv.Put:
		return kvop.Request{Step: g.put(g.key(prefix))}
	case kv.Get, kv.Delete:
		return kvRequest(kind, g.key(prefix), 0)
	case kv.Range:
		return kvop.Request{Step: g.read(prefix)}
	case kv.Transact:
		return kvop.Request{Step: kv.Step{Kind: kind}, Txn: g.txn(prefix)}
	}
	if revision := g.known.past(g.random); revision != 0 {
		return kvop.Request{Step: kv.Step{Kind: kv.Compact, Query: kv.Query{Revision: revision}}}
	}
	return kvop.Request{}
}

func (g *kvGenerator) percent(share int) bool { return g.random.IntN(100) < share }

func (g *kvGenerator) key(prefix string) string {
	return fmt.Sprint(prefix, g.random.IntN(keysInPrefix))
}

func (g *kvGenerator) put(key string) kv.Step {
	g.value += g.stride
	return kv.Step{Kind: kv.Put, Query: kv.Query{Key: key}, Value: g.value}
}

func (g *kvGenerator) read(prefix string) kv.Step {
	step := kv.Step{Kind: kv.Range, Query: kv.Query{Key: prefix, Prefix: true}}
	if g.percent(30) {
		step.Revision = g.known.past(g.random)
	}
	switch {
	case step.Revision != 0 && g.percent(30):
		step.Key, step.Prefix = g.key(prefix), false
	case g.percent(20):
		step.Limit = 1 + g.random.IntN(keysInPrefix-1)
	case g.percent(15):
		step.CountOnly = true
	}
	return step
}

// txn returns a transaction on one to three keys. It expects what any client was last told of them.
func (g *kvGenerator) txn(prefix string) *kv.Txn {
	t, order := &kv.Txn{}, g.random.Perm(keysInPrefix)
	for i, n := range order[:[]int{1, 1, 2, 2, 3}[g.random.IntN(5)]] {
		key := fmt.Sprint(prefix, n)
		if g.percent([]int{85, 40, 20}[i]) {
			t.If = append(t.If, g.condition(key))
		}
		if g.percent(20) {
			t.Then = append(t.Then, kv.Step{Kind: kv.Delete, Query: kv.Query{Key: key}})
		} else {
			t.Then = append(t.Then, g.put(key))
		}
	}
	if g.percent(25) {
		t.Then = append(t.Then, g.read(prefix))
	}
	switch {
	case len(t.If) == 0:
	case g.percent(50):
		t.Else = []kv.Step{{Kind: kv.Get, Query: kv.Query{Key: t.If[0].Key}}}
	case g.percent(20):
		t.Else = []kv.Step{g.put(g.key(prefix))}
	}
	return t
}

func (g *kvGenerator) condition(key string) kv.Condition {
	switch e := g.known.entry(key); {
	case e.Deleted || g.percent(5):
		return kv.Condition{Key: key, Test: kv.IsAbsent}
	case e.Revision != 0 && g.percent(50):
		return kv.Condition{Key: key, Test: kv.HasRevision, Operand: e.Revision}
	default:
		return kv.Condition{Key: key, Test: kv.HasValue, Operand: e.Value}
	}
}
