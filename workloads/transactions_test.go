package workloads_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

// Transactions are short, write each value once, go on with new keys, and read all of these in
// the end.
func TestTransactionsRotate(t *testing.T) {
	for _, mix := range workloads.Mixes {
		t.Run(mix.Name, func(t *testing.T) {
			workload := &workloads.Transactions{Mix: mix}
			var workers []harness.Worker
			for i := range 5 {
				workers = append(workers, worker(i))
			}
			written, changes, read := map[any]bool{}, map[string]int{}, map[string]int{}
			carryOut := func(o history.Operation, final bool) {
				var steps [][3]any
				if err := o.Input.Decode(&steps); err != nil || o.Kind != history.Transact || len(steps) < 1 || len(steps) > 6 {
					t.Fatalf("%v: %v", o, err)
				}
				for _, step := range steps {
					switch key := step[1].(string); {
					case final && step[0] == "r":
						read[key]++
					case step[0] != "r" && (written[step[2]] || final):
						t.Fatalf("%v is written again, or in the end", step)
					case step[0] != "r":
						written[step[2]] = true
						changes[key]++
					}
				}
			}
			generators := workload.Generators(workers)
			for i := range 5000 {
				o, _ := generators[i%5].Next(&harness.Turn{})
				carryOut(o, false)
			}
			for _, worker := range workers {
				for final := workload.Final(worker); ; {
					o, more := final.Next(&harness.Turn{})
					if !more {
						break
					}
					carryOut(o, true)
				}
			}
			if len(changes) < 50 {
				t.Errorf("%d keys", len(changes))
			}
			for key, n := range changes {
				if n > 150 || read[key] != 5 {
					t.Errorf("%s is changed %d times, and read %d times in the end", key, n, read[key])
				}
			}
		})
	}
}

// A remembering client answers with what it was told.
type remembering struct {
	asked []workloads.MicroOp
	seen  [][]int64
}

func (r *remembering) Transact(_ context.Context, transaction []workloads.MicroOp) ([][]int64, error) {
	r.asked = transaction
	return r.seen, nil
}
func (*remembering) Close() error { return nil }

func TestTransactionsAreTold(t *testing.T) {
	for _, c := range []struct {
		registers bool
		input     string
		asked     []workloads.MicroOp
		seen      [][]int64
		output    string
	}{
		{false, `[["append","x",7],["r","x",null],["r","y",null]]`,
			[]workloads.MicroOp{{Does: workloads.AppendTo, Key: "x", Value: 7}, {Key: "x"}, {Key: "y"}}, [][]int64{nil, {7}, nil}, `[["append","x",7],["r","x",[7]],["r","y",null]]`},
		{true, `[["r","x",null],["w","x",-7]]`,
			[]workloads.MicroOp{{Does: workloads.ReadRegister, Key: "x"}, {Does: workloads.WriteRegister, Key: "x", Value: -7}}, [][]int64{{3}, nil}, `[["r","x",3],["w","x",-7]]`},
		{false, `[["r","x",null]]`, []workloads.MicroOp{{Key: "x"}}, nil, "[]"}, // which is an error
	} {
		client := &remembering{seen: c.seen}
		invoke, err := (&workloads.Transactions{Mix: workloads.Mix{Registers: c.registers}}).Bind(client)
		if err != nil {
			t.Fatal(err)
		}
		output, err := invoke(t.Context(), history.Operation{Kind: history.Transact, Input: history.JSON(json.RawMessage(c.input))})
		if diff := cmp.Diff(c.asked, client.asked) + cmp.Diff(c.output, output.String()); diff != "" || (err != nil) != (c.seen == nil) {
			t.Errorf("%s: %v %s", c.input, err, diff)
		}
	}
}

// A parrot is a client of any language.
type parrot struct{ answer string }

func (parrot) Serves(string) error { return nil }
func (p parrot) Invoke(context.Context, history.Operation) (history.Value, error) {
	return history.JSON(json.RawMessage(p.answer)), nil
}
func (parrot) Close() error { return nil }

// An answer that no checker could judge makes its transaction unknown, and not the whole run.
func TestTransactionsOfAnyClient(t *testing.T) {
	for _, registers := range []bool{false, true} {
		workload := &workloads.Transactions{Mix: workloads.Mix{Registers: registers}}
		for answer, ok := range map[string]bool{
			`[["w","y",4],["r","x",null]]`:                   true,
			`[["w", "y", 4], ["r", "x", [3, -7]]]`:           !registers,
			`[["w","y",4],["r","x",[]]]`:                     !registers,
			`[["w","y",4],["r","x",3]]`:                      registers,
			`[["w","y",5],["r","x",null]]`:                   false,
			`[["w","y",4],["r","x","3"]]`:                    false,
			`[["w","y",4]]`:                                  false,
			`3`:                                              false,
			`[["w","y",4],["r","x",null],["r","x",null]]`:    false,
			`[["w","y",4],["r","x",99999999999999999999.5]]`: false,
		} {
			invoke, err := workload.Bind(parrot{answer})
			if err != nil {
				t.Fatal(err)
			}
			output, err := invoke(t.Context(), history.Operation{Kind: history.Transact, Input: history.JSON(json.RawMessage(`[["w","y",4],["r","x",null]]`))})
			if (err == nil) != ok || err != nil && (harness.IsDefinite(err) || errors.Is(err, harness.ErrPrecondition) || !strings.Contains(err.Error(), "with the read values filled in")) {
				t.Errorf("registers %t: %s: %v %v", registers, answer, output, err)
			}
		}
	}
}

func BenchmarkTransactions(b *testing.B) {
	workload := &workloads.Transactions{}
	invoke, err := workload.Bind(&remembering{seen: make([][]int64, 6)})
	if err != nil {
		b.Fatal(err)
	}
	generator := generatorOf(workload, 0)
	b.ReportAllocs()
	for b.Loop() {
		o, _ := generator.Next(&harness.Turn{})
		_, _ = invoke(b.Context(), o)
	}
}

// A cluster may see several workloads, of which none is to find what another one wrote.
func TestKeysOfTransactions(t *testing.T) {
	seen := map[string]string{workloads.Register{}.Samples(1)[0].Key: "register"}
	for _, mix := range workloads.Mixes[:2] {
		key := strings.Split((&workloads.Transactions{Mix: mix}).Samples(1)[0].Input.String(), `"`)[3]
		if other := seen[key]; other != "" {
			t.Errorf("%s and %s both use %s", mix.Name, other, key)
		}
		seen[key] = mix.Name
	}
}

// With a cycle of only two transactions, the anomaly also occurs when few transactions overlap.
func TestTwoTransactionsSufficeForWriteSkew(t *testing.T) {
	mix := workloads.Mixes[slices.IndexFunc(workloads.Mixes, func(m workloads.Mix) bool { return m.Name == "write-skew" })]
	generator := (&workloads.Transactions{Mix: mix}).Generators([]harness.Worker{worker(0)})[0]
	type dependency struct{ read, changed any }
	seen := map[dependency]bool{}
	for range 50 {
		o, _ := generator.Next(&harness.Turn{})
		var steps [][3]any
		if err := o.Input.Decode(&steps); err != nil {
			t.Fatal(err)
		}
		changed := steps[len(steps)-1][1]
		for _, step := range steps {
			if read := step[1]; read != changed {
				if seen[dependency{read: changed, changed: read}] {
					return
				}
				seen[dependency{read, changed}] = true
			}
		}
	}
	t.Errorf("no two transactions change what the other has read: %v", seen)
}
