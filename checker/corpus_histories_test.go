package checker

import (
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker/internal/corpus"
	"github.com/rashomon-io/rashomon/checker/internal/simulate"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
)

// A specimen is a history of BenchmarkCorpus, in Porcupine's form and, if there is a
// built-in model for it, in ours.
type specimen struct {
	corpus.History
	illegal bool         // a violation was planted
	run     *history.Run // nil if there is no built-in model
	builtIn Model
}

// A source makes a specimen on demand, so that the other histories do not enlarge the heap.
type source struct {
	group, name string
	make        func(testing.TB) specimen
}

// The groups of sources.
const (
	etcdGroup  = "etcd"
	grownGroup = "grown"
	otherGroup = "other"
)

// etcdSources returns the Jepsen logs in Porcupine's module.
func etcdSources(tb testing.TB) []source {
	dir, err := exec.CommandContext(tb.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "github.com/anishathalye/porcupine").Output()
	if err != nil {
		tb.Fatal("go list:", err)
	}
	paths, err := filepath.Glob(filepath.Join(strings.TrimSpace(string(dir)), "test_data", "jepsen", "etcd_*.log"))
	if err != nil || len(paths) == 0 {
		tb.Fatalf("Porcupine's module has no etcd logs (%v); run go mod download", err)
	}
	var sources []source
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.Size() == 0 {
			continue // etcd_095.log, which Porcupine's tests skip too
		}
		read := func(tb testing.TB) specimen {
			file, err := os.Open(path)
			if err != nil {
				tb.Fatal(err)
			}
			defer file.Close()
			imported, err := jepsen.Read(file, jepsen.Options{})
			if err != nil {
				tb.Fatal(err)
			}
			return inBothForms(imported.History.Operations, Register, rivalRegister)
		}
		sources = append(sources, source{etcdGroup, strings.TrimSuffix(filepath.Base(path), ".log"), read})
	}
	return sources
}

// otherSources returns the histories of package corpus that have no built-in model.
func otherSources(tb testing.TB) []source {
	logs, err := porcupineLogs()
	if err != nil {
		tb.Fatal(err)
	}
	var sources []source
	for _, h := range logs {
		if !strings.HasPrefix(h.Name, "etcd") {
			sources = append(sources, source{otherGroup, h.Name, func(testing.TB) specimen { return specimen{History: h} }})
		}
	}
	add := func(shape corpus.Shape, seed uint64, legal bool) {
		generate := func(testing.TB) specimen { return specimen{History: shape.Make(seed, legal)} }
		sources = append(sources, source{otherGroup, generate(tb).Name, generate})
	}
	for seed := uint64(1); seed <= corpusSeeds; seed++ {
		add(shapeOfSeed(seed), seed, true)
		add(shapeOfSeed(seed), seed, false)
	}
	add(corpus.Shape{Object: "keys", Clients: 50, Operations: 2000, Busy: 1}, 51, false)
	return sources
}

// A growth is the size of a generated history.
type growth struct {
	operations, clients int
	unknown             int // percent
}

// growths begins with a small history, and enlarges one dimension at a time.
var growths = []growth{
	{1000, 5, 0},
	{10_000, 5, 0},
	{100_000, 5, 0},
	{1000, 10, 0},
	{1000, 20, 0},
	{1000, 50, 0},
	{1000, 5, 1},
	{1000, 5, 5},
}

// grownObjects generate histories that both a built-in model and Porcupine can check.
var grownObjects = []struct {
	name     string
	builtIn  Model
	rival    porcupine.Model
	generate func(g growth, illegal bool) []history.Operation
}{
	{"keys", Register, rivalRegister, growth.keys},
	{"register", Register, rivalRegister, growth.register},
	{"counter", Counter, rivalCounter, growth.counter},
	{"queue", Queue, rivalQueue, growth.queue},
}

// grownSources returns a legal and an illegal history of each object at each size.
func grownSources(sizes []growth) []source {
	var sources []source
	for _, o := range grownObjects {
		for _, g := range sizes {
			for _, illegal := range []bool{false, true} {
				name := fmt.Sprintf("%s-n%d-c%d-u%d", o.name, g.operations, g.clients, g.unknown)
				if illegal {
					name += "-illegal"
				}
				generate := func(testing.TB) specimen {
					s := inBothForms(o.generate(g, illegal), o.builtIn, o.rival)
					s.Legal, s.illegal = !illegal, illegal
					return s
				}
				sources = append(sources, source{grownGroup, name, generate})
			}
		}
	}
	return sources
}

// keys returns a history of ten registers with unique values. An illegal one has a stale
// read near its end.
func (g growth) keys(illegal bool) []history.Operation {
	operations := simulate.Workload{Operations: g.operations, Keys: 10, Concurrency: g.clients, Unknown: g.unknown, Seed: 1}.History()
	if illegal {
		makeStale(operations)
	}
	return operations
}

// register returns a history of one register with five values, as in Jepsen's test of etcd.
// An illegal one has a stale read in its middle.
func (g growth) register(illegal bool) []history.Operation {
	w := simulate.Workload{Operations: g.operations, Keys: 1, Concurrency: g.clients, Unknown: g.unknown, Distinct: 5, Refusals: true, Seed: 1}
	return w.Repeated(illegal)
}

// counter returns a history of increments by 1 to 5. An illegal one has a stale read in its
// last third.
func (g growth) counter(illegal bool) []history.Operation {
	run := g.busy().run(1, counterObject(1, 5))
	if illegal {
		plantStaleRead(run)
	}
	return run.History.Operations
}

// queue returns a history of a short queue. In an illegal one, a dequeue in the last third
// repeats the first element that was dequeued.
func (g growth) queue(illegal bool) []history.Operation {
	operations := g.busy().run(1, shortQueue()).History.Operations
	if illegal {
		delivers := func(o history.Operation) bool { return o.Kind == history.Dequeue && !o.Output.IsNone() }
		late := operations[len(operations)*2/3:]
		late[slices.IndexFunc(late, delivers)].Output = operations[slices.IndexFunc(operations, delivers)].Output
	}
	return operations
}

func (g growth) busy() busy {
	return busy{operations: g.operations, clients: g.clients, timeouts: float64(g.unknown) / 100}
}

// shortQueue has two dequeues for each enqueue. A long queue would defeat Porcupine at any size.
func shortQueue() object {
	var held []int64
	var last int64
	dequeue := func(o *history.Operation) {
		if len(held) > 0 {
			o.Output = history.Ints(held[0])
			held = held[1:]
		}
	}
	return func(r *rand.Rand) (history.Operation, func(*history.Operation)) {
		if r.IntN(3) > 0 {
			return history.Operation{Kind: history.Dequeue}, dequeue
		}
		last++
		element := last
		enqueue := func(*history.Operation) { held = append(held, element) }
		return history.Operation{Kind: history.Enqueue, Input: history.Ints(element)}, enqueue
	}
}

// A rivalInput and a rivalOutput are an operation as a user of Porcupine would record it.
type (
	rivalInput struct {
		kind          history.Kind
		key           string
		first, second int64
	}
	rivalOutput struct {
		outcome history.Outcome
		value   int64
	}
)

// noValue stands for an absent input or output.
const noValue = -1

// inBothForms adds Porcupine's form to a history. It leaves out reads without a result,
// which would only slow Porcupine down.
func inBothForms(operations []history.Operation, builtIn Model, rival porcupine.Model) specimen {
	at := func(v history.Value, i int) int64 {
		if i >= v.Len() {
			return noValue
		}
		return v.At(i)
	}
	s := specimen{run: &history.Run{History: history.History{Operations: operations}}, builtIn: builtIn}
	s.Model = rival
	s.ReadOnly = func(input, output any) bool {
		return input.(rivalInput).kind == history.Read || output.(rivalOutput).outcome == history.Fail
	}
	s.Unknown = func(output any) bool { return output.(rivalOutput).outcome == history.Info }
	for _, o := range operations {
		if o.Kind == history.Read && o.Outcome != history.OK {
			continue
		}
		entry := porcupine.Operation{
			ClientId: o.Process,
			Input:    rivalInput{o.Kind, o.Key, at(o.Input, 0), at(o.Input, 1)},
			Output:   rivalOutput{o.Outcome, at(o.Output, 0)},
			Call:     int64(o.Invoke),
			Return:   int64(o.Complete),
		}
		if o.Outcome == history.Info {
			entry.Return = math.MaxInt64
		}
		s.Operations = append(s.Operations, entry)
	}
	return s
}

var rivalSeed = maphash.MakeSeed()

func hashOfInteger(state any) uint64 { return uint64(state.(int64)) * 0x9e3779b97f4a7c15 }

// rivalRegister is Porcupine's own model of etcd, with a hash and a partition for each key.
var rivalRegister = porcupine.Model{
	Partition: func(operations []porcupine.Operation) [][]porcupine.Operation {
		byKey := map[string][]porcupine.Operation{}
		for _, o := range operations {
			key := o.Input.(rivalInput).key
			byKey[key] = append(byKey[key], o)
		}
		var parts [][]porcupine.Operation
		for _, key := range slices.Sorted(maps.Keys(byKey)) {
			parts = append(parts, byKey[key])
		}
		return parts
	},
	Init: func() any { return int64(noValue) },
	Step: func(state, input, output any) (bool, any) {
		held, in, out := state.(int64), input.(rivalInput), output.(rivalOutput)
		switch {
		case in.kind == history.Read:
			return out.value == held, state
		case in.kind == history.Write:
			return true, in.first
		case out.value != noValue: // a compare-and-set that failed, and reported the value
			return out.value == held, state
		case in.first == held:
			return out.outcome != history.Fail, in.second
		}
		return out.outcome != history.OK, state
	},
	Hash: hashOfInteger,
}

var rivalCounter = porcupine.Model{
	Init: func() any { return int64(0) },
	Step: func(state, input, output any) (bool, any) {
		total, in := state.(int64), input.(rivalInput)
		if in.kind == history.Read {
			return max(0, output.(rivalOutput).value) == total, state
		}
		return true, total + in.first
	},
	Hash: hashOfInteger,
}

// rivalQueue keeps its elements in a string, four bytes each.
var rivalQueue = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		held, in, out := state.(string), input.(rivalInput), output.(rivalOutput)
		if in.kind == history.Enqueue {
			var element [4]byte
			binary.BigEndian.PutUint32(element[:], uint32(in.first))
			return true, held + string(element[:])
		}
		unknown := out.outcome == history.Info
		if held == "" {
			return unknown || out.value == noValue, state
		}
		if !unknown && out.value != int64(binary.BigEndian.Uint32([]byte(held[:4]))) {
			return false, state
		}
		return true, held[4:]
	},
	Hash: func(state any) uint64 { return maphash.String(rivalSeed, state.(string)) },
}

// Both forms of a generated history have the verdict that it was made to have.
func TestGrownHistories(t *testing.T) {
	for _, source := range grownSources([]growth{{200, 2, 0}, {200, 2, 2}}) {
		s := source.make(t)
		want := Valid
		if s.illegal {
			want = Invalid
		}
		if got := byPorcupine(s.Model, s.Operations)(t.Context()); got != want {
			t.Errorf("%s: Porcupine says %s, want %s", source.name, got, want)
		}
		for _, way := range corpusWays {
			if got := way.check(t.Context(), s); got != want {
				t.Errorf("%s, %s: %s, want %s", source.name, way.name, got, want)
			}
		}
	}
}

// makeStale makes one of the last reads stale: it returns a value that had been
// overwritten before it began. No value may be written twice to a key. It panics
// if there is no such read.
func makeStale(operations []history.Operation) {
	acknowledged := func(o *history.Operation) bool { return o.Kind == history.Write && o.Outcome == history.OK }
	for i := len(operations) - 1; i >= 0; i-- {
		read := &operations[i]
		if read.Kind != history.Read {
			continue
		}
		var older *history.Operation
		for j := range i {
			switch w := &operations[j]; {
			case w.Key != read.Key || !acknowledged(w):
			case older == nil:
				older = w
			case older.Complete < w.Invoke && w.Complete < read.Invoke:
				read.Output = older.Input
				return
			}
		}
	}
	panic("no read can be made stale")
}

// corpusSeeds is how many shapes there are; their seeds begin with 1.
const corpusSeeds = 50

// shapeOfSeed draws a shape: 3 to 50 clients, 200 to 20,000 operations, most of them few.
func shapeOfSeed(seed uint64) corpus.Shape {
	r := rand.New(rand.NewPCG(seed, 1))
	between := func(low, high float64) float64 { return low * math.Pow(high/low, r.Float64()) }
	shape := corpus.Shape{
		Object:     corpus.Objects[seed%uint64(len(corpus.Objects))],
		Clients:    int(math.Round(between(3, 50))),
		Operations: int(math.Round(between(200, 20_000))),
		Busy:       between(0.1, 1),
	}
	if seed%3 == 0 {
		shape.Unknown = 0.005
	}
	return shape
}
