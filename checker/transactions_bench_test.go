package checker

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

func BenchmarkTransactions(b *testing.B) {
	for _, test := range []struct {
		name string
		run  func() *history.Run
		held string
	}{
		{"10,000 on lists", func() *history.Run { return serial(b, 10_000, 0) }, history.StrictSerializable},
		{"100,000 on lists", func() *history.Run { return serial(b, 100_000, 0) }, history.StrictSerializable},
		{"1,000,000 on lists", func() *history.Run { return serial(b, 1_000_000, 0) }, history.StrictSerializable},
		{"100,000 with stale reads", func() *history.Run { return serial(b, 100_000, 100) }, history.ReadUncommitted},
		{"100,000 on registers, read committed", func() *history.Run { return outdated(b, 100_000, history.ReadCommitted) }, history.ReadCommitted},
		{"100,000 on registers, read atomic", func() *history.Run { return outdated(b, 100_000, history.ReadAtomic) }, history.ReadAtomic},
		{"100,000 on registers, causal", func() *history.Run { return outdated(b, 100_000, history.Causal) }, history.Causal},
	} {
		b.Run(test.name, func(b *testing.B) {
			run := test.run()
			b.ReportAllocs()
			before := processorTime()
			for b.Loop() {
				options := Options{Budget: Budget{Time: time.Hour}} // enough for a busy machine
				if r := Check(b.Context(), run, Transactions, options); !slices.Contains(r.Transactions.Held, test.held) {
					b.Fatal(r.Verdict, r.Reason, r.Transactions, r.Violations)
				}
			}
			b.ReportMetric((processorTime()-before).Seconds()/float64(b.N), "cpu-s/op")
		})
	}
}

// BenchmarkTransactionsInAFile reads a history of a million transactions on lists, and judges it.
func BenchmarkTransactionsInAFile(b *testing.B) {
	file, err := os.Create(filepath.Join(b.TempDir(), history.HistoryFile))
	if err != nil {
		b.Fatal(err)
	}
	defer file.Close()
	if err := runfiles.WriteHistory(file, serial(b, 1_000_000, 0).History); err != nil {
		b.Fatal(err)
	}
	before := processorTime()
	for b.Loop() {
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			b.Fatal(err)
		}
		h, err := history.ReadOptions{Pack: true}.ReadHistory(file)
		if err != nil {
			b.Fatal(err)
		}
		if r := Check(b.Context(), &history.Run{History: h}, Transactions, Options{Budget: Budget{Time: time.Hour}}); r.Verdict != Valid {
			b.Fatal(r.Verdict, r.Reason)
		}
	}
	b.ReportMetric((processorTime()-before).Seconds()/float64(b.N), "cpu-s/op")
}

// serial draws a strictly serializable history of so many transactions on lists of 32 elements;
// but of each stale reads, one misses the last element, unless stale is 0.
func serial(tb testing.TB, transactions, stale int) *history.Run {
	r := rand.New(rand.NewPCG(1, 2))
	const clients, keys, most = 20, 10, 32
	type list struct {
		name     int
		elements string
		length   int
	}
	lists := make([]list, keys)
	for i := range lists {
		lists[i].name = i
	}
	next := keys
	run := &history.Run{}
	for i := range transactions {
		var steps strings.Builder
		for j := range 1 + r.IntN(4) {
			if j > 0 {
				steps.WriteByte(',')
			}
			l := &lists[r.IntN(keys)]
			if r.IntN(2) == 0 {
				elements := l.elements
				if end := strings.LastIndexByte(elements, ','); stale > 0 && r.IntN(stale) == 0 {
					elements = elements[:max(0, end)]
				}
				fmt.Fprintf(&steps, `["r",%d,[%s]]`, l.name, elements)
				continue
			}
			if l.length == most {
				*l = list{name: next}
				next++
			}
			if l.length++; l.length > 1 {
				l.elements += ","
			}
			l.elements += fmt.Sprint(l.length)
			fmt.Fprintf(&steps, `["append",%d,%d]`, l.name, l.length)
		}
		o := history.Operation{Process: i % clients, Kind: history.Transact, Outcome: history.OK, Invoke: time.Duration(i) * 1000}
		o.Complete = o.Invoke + clients*1000 - 1
		if err := o.Output.UnmarshalJSON([]byte("[" + steps.String() + "]")); err != nil {
			tb.Fatal(err)
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}

// outdated draws a history of so many transactions on registers, each of which reads a state of
// the past: at causal one that has all that its client saw and wrote, at read atomic any, and at
// read committed another one with each read. Nobody minds what others write. The run claims
// that level.
func outdated(tb testing.TB, transactions int, level string) *history.Run {
	type version struct{ at, value int }
	const clients, keys, lag = 20, 100, 50
	r := rand.New(rand.NewPCG(1, 3))
	versions := make([][]version, keys)
	knows := make([]int, clients)
	run := &history.Run{}
	run.Manifest.Claim.Guarantees = []string{level}
	for i := range transactions {
		p := i % clients
		if level != history.Causal {
			knows[p] = 0
		}
		knows[p] = max(knows[p], i-r.IntN(lag))
		var steps strings.Builder
		var wrote []int
		for j, key := range r.Perm(keys)[:1+r.IntN(4)] {
			if j > 0 {
				steps.WriteByte(',')
			}
			if r.IntN(2) == 0 {
				fmt.Fprintf(&steps, `["w",%d,%d]`, key, i)
				wrote = append(wrote, key)
				continue
			}
			if level == history.ReadCommitted {
				knows[p] = i - r.IntN(lag)
			}
			found := "null"
			for _, v := range slices.Backward(versions[key]) {
				if v.at <= knows[p] {
					found = fmt.Sprint(v.value)
					break
				}
			}
			fmt.Fprintf(&steps, `["r",%d,%s]`, key, found)
		}
		for _, key := range wrote {
			versions[key] = append(versions[key], version{i, i})
			knows[p] = i
		}
		o := history.Operation{Process: p, Kind: history.Transact, Outcome: history.OK, Invoke: time.Duration(i) * 1000}
		o.Complete = o.Invoke + clients*1000 - 1
		if err := o.Output.UnmarshalJSON([]byte("[" + steps.String() + "]")); err != nil {
			tb.Fatal(err)
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}
