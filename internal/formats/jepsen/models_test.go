package jepsen_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
)

// called returns the two lines of an operation.
func called(process int, f, input, outcome, output string) string {
	const line = "{:process %d, :type :%s, :f :%s, :value %s}\n"
	return fmt.Sprintf(line+line, process, "invoke", f, input, process, outcome, f, output)
}

func acked(process int, f, value string) string { return called(process, f, value, "ok", value) }

func sendAt(process, offset, value int) string {
	return called(process, "send", fmt.Sprintf(`[[:send "a" %d]]`, value), "ok", fmt.Sprintf(`[[:send "a" [%d %d]]]`, offset, value))
}

func pollOf(process int, records string) string {
	return called(process, "poll", "[[:poll]]", "ok", `[[:poll {"a" [`+records+`]}]]`)
}

// outcomeOf imports and checks a history. It returns the model, the verdict and the anomalies, or
// the error.
func outcomeOf(t *testing.T, text string) string {
	made, err := jepsen.Read(strings.NewReader(text), jepsen.Options{})
	if err != nil {
		return err.Error()
	}
	model, _ := checker.Named(made.Model)
	result := checker.Check(t.Context(), &history.Run{History: made.History, Events: made.Events}, model, checker.Options{})
	outcome := made.Model + " " + string(result.Verdict)
	for _, v := range result.Violations {
		outcome += ", " + string(v.Anomaly)
		if strings.Contains(v.Sentence, "%!") {
			t.Error(v.Sentence)
		}
	}
	return outcome
}

func TestEveryModelHasAChecker(t *testing.T) {
	for _, name := range jepsen.Models() {
		if _, ok := checker.Named(name); ok == (name == "bank") {
			t.Errorf("checker.Named(%q) returned %t", name, ok)
		}
	}
}

func TestDetectedModels(t *testing.T) {
	three := sendAt(0, 0, 7) + sendAt(0, 2, 8) + sendAt(0, 5, 9)
	all, assign, subscribe := pollOf(2, "[0 7] [2 8] [5 9]"), acked(1, "assign", `["a"]`), acked(1, "subscribe", `["a"]`)
	timeout := called(3, "poll", "[[:poll]]", "info", "[[:poll]]")
	// txn sends one message and polls some.
	txn := func(process int, outcome string, offset, value int, records string) string {
		return called(process, "txn", fmt.Sprintf(`[[:send "a" %d] [:poll]]`, value), outcome, fmt.Sprintf(`[[:send "a" [%d %d]] [:poll {"a" [%s]}]]`, offset, value, records))
	}
	overlap := func(a, b string) string {
		invocation, completion, _ := strings.Cut(a, "\n")
		return invocation + "\n" + b + completion
	}
	twoSends := called(0, "send", `[[:send "a" 7] [:send "b" 7]]`, "info", `[[:send "a" [0 7]] [:send "b" [0 7]]]`) + sendAt(1, 1, 8) + pollOf(2, "[1 8]")
	for name, test := range map[string]struct{ history, want string }{
		"transactions":       {txn(0, "ok", 0, 7, "") + txn(1, "ok", 2, 8, "[0 7]") + pollOf(1, "[2 8]"), "kafka valid"},
		"aborted":            {three + txn(1, "fail", 3, 6, "[0 7]") + pollOf(1, "[0 7] [2 8] [5 9]"), "kafka valid"},
		"perhaps aborted":    {three + txn(1, "info", 3, 6, "[0 7]") + all, "kafka valid"},
		"aborted read":       {txn(0, "fail", 0, 7, "") + pollOf(1, "[0 7]"), "kafka invalid, phantom read"},
		"aborted duplicate":  {three + all + txn(1, "fail", 7, 6, "[6 9]"), "kafka invalid, appended twice"},
		"only aborted polls": {sendAt(0, 0, 7) + txn(1, "fail", 3, 6, "[0 7]"), "kafka unknown"},
		"transaction lost":   {txn(0, "ok", 0, 7, "") + sendAt(1, 1, 8) + pollOf(2, "[1 8]"), "kafka invalid, lost commit"},
		"own message":        {txn(0, "ok", 0, 7, "[0 7]"), "kafka invalid, G1c"},
		"cycle":              {overlap(txn(0, "ok", 0, 7, "[1 8]"), txn(1, "ok", 1, 8, "[0 7]")), "kafka invalid, G1c"},
		"neither half":       {twoSends, "kafka valid"},
		"torn":               {twoSends + called(3, "poll", "[[:poll]]", "ok", `[[:poll {"b" [[0 7]]}]]`), "kafka invalid, lost commit"},
		"polled reordered":   {acked(0, "send", `[[:send "a" 7] [:send "a" 8]]`) + pollOf(1, "[0 8] [1 7]"), "kafka invalid, offset went back"},
		"key kept":           {three + pollOf(1, "[0 7]") + assign + pollOf(1, "[5 9]") + all, "kafka invalid, poll skipped"},
		"key given up":       {three + pollOf(1, "[0 7]") + acked(1, "assign", `["b"]`) + assign + pollOf(1, "[5 9]") + all, "kafka valid"},

		"two holders":     {acked(0, "acquire", "nil") + acked(1, "acquire", "nil"), "mutex invalid, lock held twice"},
		"lease":           {acked(0, "acquire", "nil") + acked(0, "use", "nil") + acked(1, "acquire", "nil"), "lock valid"},
		"delete":          {acked(0, "write", "1") + acked(0, "delete", "nil") + acked(1, "read", "nil"), "register valid"},
		"delete, cas nil": {acked(0, "write", "1") + acked(0, "delete", "nil") + acked(1, "cas", "[nil 2]"), "register valid"},
		"delete, get":     {acked(0, "put", `"x"`) + acked(0, "delete", "nil") + called(1, "get", "nil", "ok", `""`), "register valid"},
		"delete of a key": {acked(0, "write", "[1 5]") + acked(0, "delete", "[2 nil]") + called(1, "read", "[1 nil]", "ok", "[1 5]"), "register valid"},
		"broadcast":       {acked(0, "broadcast", "1") + called(1, "read", "nil", "ok", "[]") + called(1, "read", "nil", "ok", "[1]"), "broadcast valid"},
		"broadcast lost":  {acked(0, "broadcast", "1") + called(1, "read", "nil", "ok", "[]"), "broadcast invalid, lost commit"},

		"sparse offsets":     {three + all, "kafka valid"},
		"lost":               {three + pollOf(1, "[2 8] [5 9]"), "kafka invalid, lost commit"},
		"perhaps consumed":   {three + timeout + pollOf(1, "[2 8] [5 9]"), "kafka unknown"},
		"skipped and lost":   {three + timeout + pollOf(1, "[0 7] [5 9]"), "kafka invalid, poll skipped, lost commit"},
		"not polled":         {three + pollOf(1, "[0 7]"), "kafka unknown"},
		"duplicate":          {three + pollOf(1, "[0 7] [2 8] [5 9] [6 9]"), "kafka invalid, appended twice"},
		"offset reused":      {sendAt(0, 0, 7) + sendAt(1, 0, 8) + pollOf(2, "[0 7]") + pollOf(3, "[0 8]"), "kafka invalid, offset reused"},
		"sends reordered":    {sendAt(0, 1, 7) + sendAt(0, 0, 8) + pollOf(1, "[0 8] [1 7]"), "kafka invalid, offset went back"},
		"poll repeats":       {three + assign + pollOf(1, "[0 7]") + pollOf(1, "[0 7]") + all, "kafka invalid, poll went back"},
		"poll skips":         {three + assign + pollOf(1, "[0 7]") + pollOf(1, "[5 9]") + all, "kafka invalid, poll skipped"},
		"reassigned":         {three + pollOf(1, "[0 7]") + assign + pollOf(1, "[0 7]") + all, "kafka invalid, poll went back"},
		"rebalanced":         {three + subscribe + pollOf(1, "[0 7]") + pollOf(1, "[5 9]") + pollOf(1, "[0 7]") + all, "kafka valid"},
		"batch out of order": {three + subscribe + pollOf(1, "[2 8] [0 7]") + all, "kafka invalid, poll went back"},
		"crash":              {three + acked(2, "debug-topic-partitions", `["a"]`) + called(1, "crash", "nil", "info", "nil") + all, "kafka valid"},
		"never sent":         {pollOf(1, "[0 7]"), "kafka invalid, phantom read"},
		"send failed":        {called(0, "send", `[[:send "a" 7]]`, "fail", `[[:send "a" 7]]`) + pollOf(1, "[0 7]"), "kafka invalid, phantom read"},
		"send timed out":     {called(0, "send", `[[:send "a" 7]]`, "info", `[[:send "a" 7]]`) + pollOf(1, "[0 7]"), "kafka valid"},
		"sent twice":         {sendAt(0, 0, 7) + sendAt(0, 1, 7) + pollOf(1, "[0 7] [1 7]"), "kafka unknown"},
		"two sends":          {called(0, "send", "[[:send :x :a] [:send 2 :b]]", "ok", "[[:send :x [0 :a]] [:send 2 [0 :b]]]") + called(1, "poll", "[[:poll] [:poll]]", "ok", "[[:poll {:x [[0 :a]]}] [:poll {2 [[0 :b]]}]]"), "kafka valid"},
	} {
		if got := outcomeOf(t, test.history); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
		if made, err := jepsen.Read(strings.NewReader(test.history), jepsen.Options{}); err == nil && made.Model == "kafka" {
			var exported bytes.Buffer
			if err := jepsen.Write(&exported, &history.Run{History: made.History}); err != nil || outcomeOf(t, exported.String()) != test.want {
				t.Errorf("%s: %v after exporting as\n%s", name, err, &exported)
			}
		}
	}
}

func TestTransactionsOfOtherTools(t *testing.T) {
	const anonymous = "{:type :invoke, :f :txn, :value %s}\n{:type :ok, :f :txn, :value %s}\n"
	write := fmt.Sprintf(anonymous, "[[:w 1 5]]", "[[:w 1 5]]")
	both := acked(0, "txn", "[[:write :x 1] [:write :y 1]]")
	for text, want := range map[string]string{
		write + fmt.Sprintf(anonymous, "[[:r 1 nil]]", "[[:r 1 5]]"):                                      "transactions valid",
		write + fmt.Sprintf(anonymous, "[[:r 1 nil]]", "[[:r 1 nil]]"):                                    "transactions invalid",
		both + called(1, "txn", "[[:read :x nil] [:read :y nil]]", "ok", "[[:read :x 1] [:read :y 1]]"):   "transactions valid",
		both + called(1, "txn", "[[:read :x nil] [:read :y nil]]", "ok", "[[:read :x 1] [:read :y nil]]"): "transactions invalid",
	} {
		if got := outcomeOf(t, text); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q for\n%s", got, want, text)
		}
	}
}

// A correct broker passes, whatever times out and however consumers are moved.
func TestKafkaRaisesNoFalseAlarm(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 29))
		var log []string
		text := sendAt(99, 0, -1)
		log = append(log, "[0 -1]")
		processes, position, subscribed := []int{0, 1, 2}, map[int]int{}, map[int]bool{}
		for value := range 40 {
			slot := r.IntN(len(processes))
			p := processes[slot]
			switch r.IntN(10) {
			case 0:
				subscribed[p], position[p] = r.IntN(2) == 0, r.IntN(len(log))
				text += acked(p, "assign", "[]") + acked(p, map[bool]string{true: "subscribe", false: "assign"}[subscribed[p]], `["a"]`)
			case 1:
				text += called(p, "send", fmt.Sprintf(`[[:send "a" %d]]`, value), "info", "nil")
				processes[slot] += len(processes)
				if r.IntN(2) == 0 {
					log = append(log, fmt.Sprintf("[%d %d]", 2*len(log), value))
				}
			case 2:
				text += called(p, "poll", "[[:poll]]", "fail", "[[:poll]]")
			case 3, 4, 5:
				text += sendAt(p, 2*len(log), value)
				log = append(log, fmt.Sprintf("[%d %d]", 2*len(log), value))
			default:
				if subscribed[p] {
					position[p] = r.IntN(len(log))
				}
				end := min(len(log), position[p]+r.IntN(4))
				text += pollOf(p, strings.Join(log[position[p]:end], " "))
				position[p] = end
			}
		}
		if got := outcomeOf(t, text+pollOf(1000, strings.Join(log, " "))); got != "kafka valid" {
			t.Fatalf("seed %d: %s\n%s", seed, got, text)
		}
	}
}
