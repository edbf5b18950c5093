package jepsen_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// done writes an invocation and its :ok. The process and extra fields are EDN.
func done(process any, f, input, output string, extra ...string) string {
	return during(process, -1, -1, f, input, output, extra...)
}

func during(process, from, to any, f, input, output string, extra ...string) string {
	const form = "{:process %v, :time %v, :type :%s, :f :%s, :value %s %s}\n"
	more := strings.Join(extra, " ")
	return fmt.Sprintf(form, process, from, "invoke", f, input, more) + fmt.Sprintf(form, process, to, "ok", f, output, more)
}

func indexed(text string) string {
	var b strings.Builder
	for i, line := range strings.Split(strings.TrimSpace(text), "\n") {
		fmt.Fprintf(&b, "{:index %d, %s\n", i, line[1:])
	}
	return b.String()
}

// outcome is the error of reading, or the verdict and the notes.
func outcome(t *testing.T, text string, options jepsen.Options, claim ...string) string {
	made, err := jepsen.Read(strings.NewReader(text), options)
	if err != nil {
		return err.Error()
	}
	if !jepsen.IsHistory([]byte(text[:min(len(text), 64<<10)])) {
		t.Error("IsHistory does not recognize the file")
	}
	model := map[string]checker.Model{"register": checker.Register, "counter": checker.Counter, "set": checker.Set, "transactions": checker.Transactions}[made.Model]
	run := &history.Run{History: made.History, Events: made.Events, Manifest: history.Manifest{Claim: history.Claim{Guarantees: claim}}}
	result := checker.Check(t.Context(), run, model, checker.Options{})
	if claim != nil {
		return fmt.Sprint(result.AsClaimed)
	}
	return strings.Join(append([]string{fmt.Sprint(result.Verdict), made.History.Torn}, made.Notes...), "|")
}

func TestEveryLineIsAccountedFor(t *testing.T) {
	writes := done(0, "write", "1", "1") + done(0, "write", "2", "2")
	const log = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n0\t:invoke\t:write\t12\n0\t:ok\t:write\t12\n1\t:invoke\t:read\tnil\n"
	prefixed := func(prefix string) string {
		return prefix + strings.ReplaceAll(log, "\n", "\n"+prefix) + "1\t:ok\t:read\t1\n"
	}
	first, second := during(0, 100, 200, "write", "1", "1"), during(0, 500, 600, "write", "2", "2")
	pairs := done(0, "write", "[1 5]", "[1 5]") + done(0, "write", "[2 6]", "[2 6]")
	for name, test := range map[string]struct{ text, want string }{
		"misspelled value":           {strings.ReplaceAll(writes, ":value", ":val"), "line 1: p0's :write has no :value"},
		"misspelled result":          {writes + op(1, "invoke", "read", "nil") + "{:process 1 :type :ok :f :read :result 1}", "line 6: the :read has no :value, but a field :result"},
		"misspelled transaction":     {"{:process 1 :type :invoke :f :txn :txn [[:r 1 nil]]}", "line 1: the :txn has no :value"},
		"omitted nil":                {"{:process 1 :type :invoke :f :read}{:process 1 :type :ok :f :read}", "valid|"},
		"capitalized fields":         {strings.ReplaceAll(writes+done(1, "read", "nil", "1"), ":value", ":Value"), "invalid|"},
		"repeated field":             {done(0, "write", "1", "1", ":value 2"), "line 1: the operation has :value twice"},
		"another key":                {"{:process 1 :type :invoke :f :read :key 1}\n{:process 1 :type :ok :f :read :key 2}", "line 2: p1 completes :read with :key 2"},
		"named process":              {writes + done(`"final"`, "read", "nil", "1"), "invalid||Named processes were numbered: p1 is final."},
		"named nemesis":              {writes + "{:process :chaos :type :info :f :start}", "valid|"},
		"process as text":            {writes + done(`"1"`, "read", "nil", "2") + done("1.0", "read", "nil", "1"), "invalid|"},
		"nil process":                {writes + done("nil", "read", "nil", "1"), "line 5: the operation has no :process"},
		"text before maps":           {"Results\n" + writes, "line 2: this looks like an operation"},
		"indented":                   {log + "  1\t:ok\t:read\t1\n", "invalid|"},
		"carriage returns":           {strings.ReplaceAll(log, "\n", "\r"), "its lines end with a carriage return"},
		"upper case":                 {log + "1\t:OK\t:READ\t1\n", "invalid|"},
		"no colons":                  {strings.ReplaceAll(log+"1\t:ok\t:read\t1\n7 INFO main done\n", ":", ""), "invalid||Skipped as not an operation: line 7."},
		"named process in a log":     {log + "last\t:invoke\t:read\tnil\nlast\t:ok\t:read\t1\n", "invalid||Named"},
		"misspelled type":            {log + "1\t:okay\t:read\t1\n", `line 6: unknown :type ":okay"`},
		"no value in a log":          {log + "1\t:ok\t:read\n", "line 6: the :read has no value"},
		"two values in a log":        {log + "1\t:ok\t:read\t12 1\n", `line 6: the value "12 1" is more than one`},
		"cut in the process":         {log + "1", "unknown|line 6 is truncated"},
		"cut in the function":        {log + "1\t:ok\t:re", "unknown|line 6 is truncated"},
		"cut in the value":           {log + "1\t:ok\t:read\t1", "unknown|line 6 has no line break"},
		"cut in nil":                 {log + "1\t:ok\t:read\tni", "unknown|line 6 has no line break"},
		"no last line break":         {log + "1\t:ok\t:read\t12", "valid|"},
		"keyword never written":      {"0\t:invoke\t:read\tnil\n0\t:ok\t:read\t:ghost\n0\t:invoke\t:write\t:red\n0\t:ok\t:write\t:red\n", "invalid|"},
		"keyword written":            {"0\t:invoke\t:write\t:red\n0\t:ok\t:write\t:red\n0\t:invoke\t:read\tnil\n0\t:ok\t:read\t:red\n", "valid|"},
		"unquoted error":             {log + "1\t:info\t:read\tnil\t{:msg no leader}\n\tat Client.java:7\n", "valid||Skipped as not an operation: line 7."},
		"console":                    {prefixed("INFO [2026-01-01 10:00:00,000] jepsen worker 0 - jepsen.util "), "invalid|"},
		"console with colors":        {prefixed("\x1b[34m[10:00:00] INFO\x1b[0m - "), "invalid|"},
		"log that begins with [":     {prefixed("[10:00:00] INFO - "), "invalid|"},
		"long preamble":              {strings.Repeat("INFO jepsen.db: setting up a node\n", 3000) + prefixed(""), "invalid||Skipped as not an operation: lines 1-3000."},
		"analysis after a log":       {prefixed("") + " {:process 1 :type :ok :f :read :value 1}\n :type :ok :f :read\n", "invalid||Skipped as not an operation: lines 7-8."},
		"joined logs, valid":         {first + second + during(1, 300, 400, "read", "nil", "1"), "valid||:time goes back on line 5"},
		"joined logs, stale":         {first + during(1, 700, 800, "read", "nil", "1") + during(2, 500, 600, "write", "2", "2"), "invalid||:time goes back on line 5"},
		"joined logs in seconds":     {during(0, 0.5, 1, "write", "1", "1") + during(0, 2.5, 2.6, "write", "2", "2") + during(1, 1.5, 2, "read", "nil", "1"), "valid||:time goes back"},
		"logged on completion":       {first + second + during(1, 450, 650, "read", "nil", "1"), "valid||:time goes back"},
		"jitter":                     {indexed(first + second + during(1, 599, 700, "read", "nil", "1")), "invalid|"},
		"one process goes back":      {first + second + during(0, 300, 400, "read", "nil", "1"), "line 6: :time contradicts the order of lines"},
		"index confirms lines":       {indexed(first + second + during(0, 300, 400, "read", "nil", "1")), "invalid||:time goes back on line 5. Events were taken in the order of their lines."},
		"key only in the completion": {pairs + done(1, "read", "nil", "[1 5]"), "valid|"},
		"wrong value of such a key":  {pairs + done(1, "read", "nil", "[1 6]"), "invalid|"},
		"read without a key":         {pairs + done(1, "read", "nil", "nil"), "line 5: p1's :read has no key"},
		"write without a key":        {pairs + done(1, "read", "[1 nil]", "[1 5]") + done(0, "write", "3", "3"), "line 7: p0's :write has no key"},
		"set of pairs":               {done(0, "add", "[1 2]", "[1 2]") + done(0, "add", "[3 4]", "[3 4]") + done(0, "read", "nil", "[[1 2] [3 4]]"), "valid|"},
		"collections of a register":  {writes + done(1, "read", "nil", "[1 2]"), "line 6: cannot infer a model"},
		"completions only":           {op(0, "ok", "txn", "[[:r 1 [4]]]") + op(1, "ok", "txn", "[[:append 1 4]]"), "valid||2 of the transactions have no invocation"},
		"completions without more":   {"{:type :fail :value [[:append 1 4]]}{:type :ok :value [[:r 1 [4]]]}", "invalid||2 of the"},
		"repeated completion":        {done(0, "txn", "[[:append 1 4]]", "[[:append 1 4]]") + op(0, "ok", "txn", "[[:append 1 4]]"), "line 3: p0 completes :txn, but it has no pending"},
	} {
		t.Run(name, func(t *testing.T) {
			got := outcome(t, test.text, jepsen.Options{})
			if !strings.HasPrefix(got, test.want) || strings.HasSuffix(test.want, "|") && got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestInitialValuesOfTransactions(t *testing.T) {
	reading := func(x, y string) string {
		return done(0, "txn", "[[:r :x nil] [:w :x 1]]", "[[:r :x 0] [:w :x 1]]") + done(1, "txn", "[[:r :x nil] [:r :y nil]]", "[[:r :x "+x+"] [:r :y "+y+"]]")
	}
	for _, test := range []struct{ text, initial, want string }{
		{reading("1", "0"), "0", "valid|"},
		{reading("0", "0"), "0", "invalid|"},
		{reading("1", "nil"), "0", "invalid|"},
		{reading("1", "7"), "{:x 0, :y 7}", "valid|"},
		{reading("1", "0"), `{"x" 0}`, `line 1: p0's :txn has key :x, but the initial values name "x"`},
		{reading("1", "0") + done(0, "txn", "[[:w :x 0] [:w :y nil]]", "[[:w :x 0] [:w :y nil]]") + done(1, "txn", "[[:r :x nil] [:r :y nil]]", "[[:r :x 0] [:r :y nil]]"), "0", "valid|"},
		{reading("1", "0") + done(0, "txn", "[[:w :x 0] [:w :y nil]]", "[[:w :x 0] [:w :y nil]]") + done(1, "txn", "[[:r :x nil] [:r :y nil]]", "[[:r :x 0] [:r :y 0]]"), "0", "invalid|"},
		{op(0, "invoke", "txn", "[[:append 1 1]]"), "0", "line 1: p0's :txn has the micro-operation [:append 1 1], but its key starts as 0"},
		{reading("1", "0"), "0 1", "invalid initial value"},
	} {
		if got := outcome(t, test.text, jepsen.Options{Initial: test.initial}); !strings.HasPrefix(got, test.want) {
			t.Errorf("--initial %s of\n%sgot %q, want %q", test.initial, test.text, got, test.want)
		}
	}
}

func TestFinalReads(t *testing.T) {
	before := done(0, "add", "3", "3") + done(1, "read", "nil", "0") + done(0, "read", "nil", "3", ":final? true")
	for last, want := range map[string]checker.Conformance{
		done(1, "read", "nil", "3", ":final? true"):  checker.AsClaimed,
		done(1, "read", "nil", "0", ":final? true"):  checker.NotAsClaimed,
		done(1, "read", "nil", "0", ":final? false"): checker.Undecided,
	} {
		if got := outcome(t, before+last, jepsen.Options{}, "converges"); got != fmt.Sprint(want) {
			t.Errorf("%s: got %s, want %v", last, got, want)
		}
	}
}

func TestLargeHistories(t *testing.T) {
	testtier.Full(t, "reads long histories")
	var b strings.Builder
	for i := range 17_000 {
		tuple := fmt.Sprintf("[%d %d]", i%50, i)
		b.WriteString(op(-1-i, "invoke", "write", tuple) + done(0, "write", tuple, tuple) + done(1, "read", "nil", tuple))
		if i%100 > 0 {
			b.WriteString(op(-1-i, []string{"ok", "fail", "info"}[i%3], "write", tuple))
		}
	}
	plain, err := jepsen.Read(strings.NewReader(b.String()), jepsen.Options{})
	if err != nil {
		t.Fatal(err)
	}
	packed, err := jepsen.Read(strings.NewReader(b.String()), jepsen.Options{Pack: true, MemoryLimit: 64 << 20})
	if err != nil || packed.History.Packed == nil || plain.History.Packed != nil {
		t.Fatalf("only Pack should pack: %v", err)
	}
	unpacked := packed.History.Unpacked().Operations
	for i, want := range plain.History.Operations {
		if got := unpacked[i]; got.Process != want.Process || got.Complete != want.Complete || got.Outcome != want.Outcome || got.Error != want.Error ||
			got.Key != want.Key || !got.Input.Equal(want.Input) || !got.Output.Equal(want.Output) {
			t.Fatal(cmp.Diff(want, got))
		}
	}
	if _, err := jepsen.Read(strings.NewReader(b.String()), jepsen.Options{MemoryLimit: 1 << 20}); !errors.Is(err, history.ErrMemoryLimit) {
		t.Errorf("got %v, want the memory limit", err)
	}
}
