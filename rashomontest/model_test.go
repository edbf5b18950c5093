package rashomontest_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// A request adds to a counter, or reads it if add is 0. The reply has the new sum.
type (
	request struct {
		key string
		add int
	}
	reply struct {
		sum  int
		lost string // the model's own mark of an unknown outcome
	}
	counters = rashomontest.Porcupine[*memory, request, *reply]
)

// memory is a store and its client. It loses every seventh reply, and applies only half of those requests.
type memory struct {
	sums     map[string]int
	requests int
	forgetAt int // the request before which it loses its data
	reliable int // the number of requests before it loses any
	down     bool
}

func (*memory) Close() error { return nil }

func (m *memory) do(_ context.Context, key string, add int) (*reply, error) {
	m.requests++
	if m.requests == m.forgetAt {
		clear(m.sums)
	}
	if m.down || m.requests%14 == 0 && m.requests > m.reliable {
		return nil, errStarting
	}
	m.sums[key] += add
	if m.requests%7 == 0 && m.requests > m.reliable {
		return nil, errStarting
	}
	return &reply{sum: m.sums[key]}, nil
}

func byKey(operations []porcupine.Operation) (parts [][]porcupine.Operation) {
	byKey := map[string][]porcupine.Operation{}
	for _, o := range operations {
		byKey[o.Input.(request).key] = append(byKey[o.Input.(request).key], o)
	}
	for _, part := range byKey {
		parts = append(parts, part)
	}
	return parts
}

// counter returns the next state even if it refuses an output.
func counter() counters {
	return counters{
		Model: porcupine.Model{
			Partition: byKey, Init: func() any { return 0 },
			Step: func(state, input, output any) (bool, any) {
				sum := state.(int) + input.(request).add
				return output.(*reply).sum == sum, sum
			},
		},
		Input: func(d rashomontest.Draw) request { return request{d.Key, d.IntN(2) * d.Unique} },
		Run:   func(ctx context.Context, m *memory, r request) (*reply, error) { return m.do(ctx, r.key, r.add) },
	}
}

func changed(change func(*counters, *porcupine.Model)) counters {
	c := counter()
	model := c.Model.(porcupine.Model)
	change(&c, &model)
	if model.Init != nil {
		c.Model = model
	}
	return c
}

// secretive returns no next state unless it is given the right output or its own mark.
func secretive(state, input, output any) (bool, any) {
	if sum, out := state.(int)+input.(request).add, output.(*reply); out.sum == sum || out.lost != "" {
		return true, sum
	}
	return false, state
}

func trialWith(t *testing.T, model rashomontest.Model, m *memory) harness.Trial {
	t.Helper()
	system := store
	system.Model, system.Dial = model, func(context.Context, string) (rashomontest.Client, error) { return m, nil }
	trial, err := system.Trial()
	if err != nil {
		t.Fatal(err)
	}
	return trial
}

// play runs 200 operations one after another, and checks them.
func play(t *testing.T, model rashomontest.Model, m *memory, engine checker.Engine) checker.Result {
	t.Helper()
	m.sums = map[string]int{}
	workload, run := trialWith(t, model, m).Workload, &history.Run{}
	invoke, err := workload.Bind(m)
	if err != nil {
		t.Fatal(err)
	}
	generator := workload.Generators([]harness.Worker{{Of: 1, Rand: rand.New(rand.NewPCG(1, 2))}})[0]
	for i := range 200 {
		o, _ := generator.Next(&harness.Turn{})
		o.Process, o.Invoke, o.Complete, o.Outcome = i, time.Duration(2*i+1), time.Duration(2*i+2), history.OK
		if o.Output, err = invoke(t.Context(), o); err != nil {
			o.Outcome = history.Info
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return workload.Check(t.Context(), run, checker.Options{Engine: engine})
}

func TestModelsWithUnknownOutcomes(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, change := range map[string]func(*counters, *porcupine.Model){
		"no mark":   func(*counters, *porcupine.Model) {},
		"read-only": func(c *counters, _ *porcupine.Model) { c.ReadOnly = func(r request) bool { return r.add == 0 } },
		"own mark": func(c *counters, m *porcupine.Model) {
			m.Step, c.Unknown = secretive, func(request) *reply { return &reply{lost: "timeout"} }
		},
		"instance per key": func(c *counters, m *porcupine.Model) {
			m.Partition, c.Run = nil, nil
			c.RunKey = func(ctx context.Context, m *memory, key string, r request) (*reply, error) {
				return m.do(ctx, key, r.add)
			}
		},
		"events": func(_ *counters, m *porcupine.Model) {
			m.Partition, m.PartitionEvent = nil, func(events []porcupine.Event) (parts [][]porcupine.Event) {
				part, keys := map[int]int{}, []string{}
				for _, e := range events {
					if r, isCall := e.Value.(request); isCall {
						if !slices.Contains(keys, r.key) {
							keys, parts = append(keys, r.key), append(parts, nil)
						}
						part[e.Id] = slices.Index(keys, r.key)
					}
					parts[part[e.Id]] = append(parts[part[e.Id]], e)
				}
				return parts
			}
		},
		"nondeterministic": func(c *counters, m *porcupine.Model) {
			m.Init, c.Unknown = nil, func(request) *reply { return &reply{lost: "timeout"} }
			c.Model = porcupine.NondeterministicModel{
				Partition: byKey, Init: func() []any { return []any{[]int{-1}, []int{0}} },
				Equal: func(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) },
				Step: func(state, input, output any) []any {
					if possible, sum := secretive(state.([]int)[0], input, output); possible {
						return []any{[]int{sum.(int)}}
					}
					return nil
				},
			}
		},
	} {
		for _, engine := range []checker.Engine{"", checker.Porcupine} {
			if r := play(t, changed(change), &memory{}, engine); r.Verdict != checker.Valid {
				t.Errorf("%s, engine %q: a correct store is %s: %s %v", name, engine, r.Verdict, r.Reason, r.Violations)
			}
			r := play(t, changed(change), &memory{forgetAt: 100}, engine)
			if r.Verdict != checker.Invalid || r.Violations[0].ConfirmedBy != "search" || engine != "" && r.Decisions[0].Engine != engine {
				t.Errorf("%s, engine %q: a forgetful store is %s: %s %v", name, engine, r.Verdict, r.Reason, r.Decisions)
			}
		}
	}
}

func TestUnpredictableEffectIsNoFalseAlarm(t *testing.T) {
	model := changed(func(_ *counters, m *porcupine.Model) { m.Step = secretive })
	if r := play(t, model, &memory{}, ""); r.Verdict != checker.Unknown || r.AsClaimed != checker.Undecided || !strings.Contains(r.Reason, "Set the model's Unknown") {
		t.Errorf("a correct store is %s: %s", r.Judgement(), r.Reason)
	}
	if r := play(t, model, &memory{forgetAt: 100, reliable: 150}, ""); r.Verdict != checker.Invalid {
		t.Errorf("a violation before the first unknown outcome is %s: %s", r.Judgement(), r.Reason)
	}
}

// A model with few states shows by itself which lost requests were reads.
func TestWitnessOmitsLostReads(t *testing.T) {
	model := changed(func(c *counters, m *porcupine.Model) {
		c.Input = func(d rashomontest.Draw) request { return request{d.Key, d.Unique % 3} }
		m.Step = func(state, input, output any) (bool, any) {
			sum := (state.(int) + input.(request).add) % 11
			return output.(*reply).sum%11 == sum, sum
		}
	})
	if r := play(t, model, &memory{}, ""); r.Verdict != checker.Valid {
		t.Errorf("a correct store is %s: %s", r.Verdict, r.Reason)
	}
	var violations []anomaly.Violation
	for forgetAt := 100; forgetAt < 130; forgetAt += 5 {
		violations = append(violations, play(t, model, &memory{forgetAt: forgetAt}, "").Violations...)
	}
	if len(violations) == 0 {
		t.Fatal("no forgetful store was caught")
	}
	for _, v := range violations {
		for _, o := range v.Witness {
			if strings.Contains(string(o.Kind), "add:0} -> unknown") {
				t.Errorf("the witness has the lost read %s", o.Kind)
			}
		}
	}
}

func TestOutputOfInterfaceType(t *testing.T) {
	model := rashomontest.Porcupine[*memory, any, any]{
		Model: porcupine.Model{
			Init: func() any { return 0 },
			Step: func(state, input, output any) (bool, any) {
				if add, isUpdate := input.(int); isUpdate {
					return output.(string) == "ok", state.(int) + add
				}
				return output.(*reply).sum == state, state
			},
		},
		Input: func(d rashomontest.Draw) any { return []any{nil, d.Unique}[d.IntN(2)] },
		RunKey: func(ctx context.Context, m *memory, key string, input any) (any, error) {
			add, isUpdate := input.(int)
			r, err := m.do(ctx, key, add)
			if isUpdate {
				return "ok", err
			}
			return r, err
		},
	}
	for forgetAt, want := range map[int]checker.Verdict{0: checker.Valid, 100: checker.Invalid} {
		if r := play(t, model, &memory{forgetAt: forgetAt}, ""); r.Verdict != want {
			t.Errorf("got %s (%s), want %s", r.Verdict, r.Reason, want)
		}
	}
}

func TestModelsThatCannotWork(t *testing.T) {
	step := func(f func(state, input any) any) counters {
		return changed(func(_ *counters, m *porcupine.Model) {
			m.Step = func(state, input, _ any) (bool, any) { return true, f(state, input) }
		})
	}
	for want, model := range map[string]rashomontest.Model{
		"needs Input":                counters{},
		"want a porcupine.Model":     changed(func(c *counters, m *porcupine.Model) { m.Init, c.Model = nil, 1 }),
		"either Step":                changed(func(_ *counters, m *porcupine.Model) { m.Step = nil }),
		"not *rashomontest_test.req": step(func(_, input any) any { return input.(*request).add }),
		"set its Equal":              step(func(_, _ any) any { return []int{} }),
		"Partition failed": changed(func(_ *counters, m *porcupine.Model) {
			m.Partition = func(all []porcupine.Operation) [][]porcupine.Operation { return all[0].Input.([][]porcupine.Operation) }
		}),
		"modified the state": changed(func(_ *counters, m *porcupine.Model) {
			m.Init, m.Equal = func() any { return new(0) }, func(a, b any) bool { return *a.(*int) == *b.(*int) }
			m.Step = func(state, _, _ any) (bool, any) { *state.(*int)++; return true, state }
		}),
		"nil pointer":            changed(func(c *counters, _ *porcupine.Model) { c.Unknown = func(request) *reply { return nil } }),
		"ReadOnly returned true": changed(func(c *counters, _ *porcupine.Model) { c.ReadOnly = func(request) bool { return true } }),
	} {
		system := store
		system.Model = model
		if _, err := system.Trial(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestSettingsThatCannotApply(t *testing.T) {
	for want, change := range map[string]func(*rashomontest.System){
		`needs a client of type \*.*memory, but Dial returns`: func(s *rashomontest.System) { s.Model = counter() },
		`Workload and Guarantees do not apply`:                func(s *rashomontest.System) { s.Model, s.Workload = counter(), "set" },
		`invalid System.Engine "knossos"`:                     func(s *rashomontest.System) { s.Engine = "knossos" },
		`engine "polynomial" cannot check the register model`: func(s *rashomontest.System) { s.Engine = "polynomial" },
	} {
		r, system := record(t), store
		change(&system)
		r.until(func() { rashomontest.Hunt(r, system) })
		wantMatches(t, r.failures.String(), want)
	}
	system := store
	system.Engine = "porcupine"
	if _, err := system.Target(); err == nil {
		t.Error("Target dropped the engine")
	}
}

// open is a cluster whose node keeps connections open.
type open struct{ listening }

func (open) Dial(context.Context, string) (net.Conn, error) {
	conn, _ := net.Pipe()
	return conn, nil
}

func TestReadinessOfModels(t *testing.T) {
	single := func(c *counters, m *porcupine.Model) {
		m.Partition, c.Input = nil, func(d rashomontest.Draw) request { return request{"k0", d.IntN(2)} }
	}
	for name, model := range map[string]counters{
		"keys": counter(), "one object": changed(single),
		"only updates": changed(func(c *counters, _ *porcupine.Model) {
			c.Input = func(d rashomontest.Draw) request { return request{d.Key, 1} }
		}),
	} {
		m := &memory{sums: map[string]int{}, down: true}
		ready := trialWith(t, model, m).Target.Ready
		if err := ready(t.Context(), open{}); !errors.Is(err, errStarting) {
			t.Errorf("%s: a node that does not serve gives %v", name, err)
		}
		m.down = false
		if err := ready(t.Context(), open{}); err != nil || m.sums["k0"] != 0 {
			t.Errorf("%s: a node that serves gives %v, and has %v", name, err, m.sums)
		}
	}
	m := &memory{}
	ready := trialWith(t, changed(func(c *counters, m *porcupine.Model) {
		m.Partition, c.Input = nil, func(rashomontest.Draw) request { return request{"k0", 1} }
	}), m).Target.Ready
	if closed, kept := ready(t.Context(), listening{}), ready(t.Context(), open{}); closed == nil || kept != nil || m.requests > 0 {
		t.Errorf("without a harmless input: %v for a closed connection, %v for an open one, %d requests", closed, kept, m.requests)
	}
}

// registers is a model of the replicated store, whose adds are writes.
var registers = rashomontest.Porcupine[client, request, string]{
	Model: porcupine.Model{
		Partition: byKey, Init: func() any { return "" },
		Step: func(state, input, output any) (bool, any) {
			if value := input.(request).add; value != 0 {
				return true, fmt.Sprint(value)
			}
			return output == state, state
		},
		DescribeOperation: func(input, output any) string { return fmt.Sprint("my words ", input, output) },
	},
	Input: counter().Input,
	Run: func(ctx context.Context, c client, r request) (string, error) {
		if r.add != 0 {
			return "", c.Write(ctx, r.key, int64(r.add))
		}
		status, body, err := c.do(ctx, http.MethodGet, r.key, "")
		if status == http.StatusNotFound {
			return "", nil
		}
		return body, err
	},
}

func TestHuntWithModel(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seed", "1")
	setFlag(t, "rashomon.seeds", "3")
	r, correct, buggy := record(t), replicated(false), replicated(true)
	correct.Model, buggy.Model, buggy.Engine = registers, registers, "porcupine"
	rashomontest.Hunt(r, correct)
	if r.failures.Len() > 0 {
		t.Fatal(r.failures.String())
	}
	rashomontest.Hunt(r, buggy)
	if inWorker() { // of the next call
		rashomontest.Hunt(r, buggy)
	}
	wantMatches(t, r.failures.String(), `(?s)FAIL: .*disorder.*my words.*saved in.*shrunk .* to 0 faults, \d operations`)
	shrunk := filepath.Dir(report(t, r.failures.String()))
	for file, want := range map[string]string{history.PorcupineFile: "my words", history.ReportFile: "an independent search", history.ResultFile: `"engine": "porcupine"`} {
		if text, err := os.ReadFile(filepath.Join(shrunk, file)); !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
	}

	saved := filepath.Join("testdata", "rashomon", t.Name())
	if err := os.Rename(saved+"@2", saved+"@3"); err != nil { // hand it to the third call
		t.Fatal(err)
	}
	rashomontest.Hunt(r, buggy)
	wantMatches(t, r.failures.String(), `still has a saved failure \(disorder`)
}
