package fromfile

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/workloads"
)

// maxHops bounds how many servers are asked which one serves.
const maxHops = 3

// A direct client implements workloads.AnyClient by the file's steps: there is no program.
type direct struct {
	*asker
	steps steps
	at    question
	codec harness.ValueCodec
	life  context.Context // which Close ends, and with it a call that hangs
	end   context.CancelFunc
}

// optionalSteps are the operations without which a workload can still run.
var optionalSteps = []history.Kind{history.CompareAndSet, history.CreateIfAbsent, kv.Delete, kv.Range, kv.Transact, kv.Compact}

// Serves implements workloads.AnyClient. Some operations are optional.
func (d *direct) Serves(workload string) error {
	known, err := workloads.ByName(workload)
	sampler, ok := known.(harness.Sampler)
	if err != nil || !ok {
		return nil
	}
	samples := sampler.Samples(1)
	if kind := workloadtable.Of(workload).FinalRead; kind != "" {
		samples = append(samples, history.Operation{Kind: kind})
	}
	for _, o := range samples {
		if !d.Implements(o.Kind) && !slices.Contains(optionalSteps, o.Kind) {
			return fmt.Errorf("the target file has no client step for %s", o.Kind)
		}
	}
	return nil
}

// Implements reports whether the file has a step for the operation.
func (d *direct) Implements(kind history.Kind) bool { return d.steps[kind] != nil }

// begin returns whom to ask, and a context that ends with the client, too. Its error means that
// nothing was asked for.
func (d *direct) begin(ctx context.Context, op history.Kind, key string, values any) (context.Context, context.CancelFunc, question, error) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(d.life, cancel)
	end := func() { stop(); cancel() }
	if d.life.Err() != nil {
		return ctx, end, question{}, harness.Definite(net.ErrClosed)
	}
	at := d.at
	at.Op, at.Key, at.Values = op, key, values
	at, err := d.follow(ctx, at)
	if err == nil && d.steps[follow] != nil {
		d.system.servedBy(ctx, d.cluster, at.Address)
	}
	return ctx, end, at, harness.Definite(err)
}

// Invoke implements workloads.AnyClient.
func (d *direct) Invoke(ctx context.Context, o history.Operation) (history.Value, error) {
	if isKV(o.Kind) {
		return d.invokeKV(ctx, o)
	}
	none := history.Value{}
	asked := d.steps[o.Kind]
	if asked == nil {
		return none, harness.Definite(fmt.Errorf("the target file has no client step for %s", o.Kind))
	}
	ctx, end, at, err := d.begin(ctx, o.Kind, o.Key, encodeInput(d.codec, o))
	defer end()
	if err != nil {
		return none, err
	}
	r := reply{question: at}
	words, err := d.perform(ctx, asked, &r)
	refused := errors.Is(err, harness.ErrPrecondition)
	if err != nil && !refused || !corrupt.HasValues(o.Kind, refused) {
		return none, err
	}
	value, wrong := r.output(d.codec, words, refused)
	if wrong != nil {
		return none, wrong
	}
	return value, err
}

// follow goes to the server that the node leads to, if the file has a question for that.
func (d *direct) follow(ctx context.Context, at question) (question, error) {
	where := d.steps[follow]
	for range maxHops {
		if where == nil {
			return at, nil
		}
		asked := at
		asked.preliminary = true
		words, err := d.ask(ctx, where, asked)
		if err != nil {
			return at, fmt.Errorf("follow: %v", err) // not wrapped, as a no here is none to the operation
		}
		if len(words) == 0 {
			return at, nil
		}
		next, err := d.system.reach(d.cluster, at, words[0])
		if err != nil {
			return at, fmt.Errorf("follow: %w", err)
		}
		if next.Node == at.Node && next.Address == at.Address { // the primary names itself
			return at, nil
		}
		at = next
	}
	return at, fmt.Errorf("follow: gave up after %d redirects", maxHops)
}

// follow names the question which server a client is to use.
const follow history.Kind = "follow"

// Close implements harness.Client.
func (d *direct) Close() error {
	d.end()
	d.asker.close()
	return nil
}
