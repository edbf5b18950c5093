package jepsen_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
)

func TestArguments(t *testing.T) {
	total := acked(0, "add", "2") + called(0, "add", "3", "ok", "5") + readOf(1, "7")
	hold := func(process int, input, output string) string {
		return called(process, "acquire", input, "ok", output) + acked(process, "release", input)
	}
	none := jepsen.Options{}
	runImportTests(t, map[string]importTest{
		"add":            {total, none, "error", "completes with 5, but was invoked with 3"},
		"invocation":     {total, jepsen.Options{Arguments: "invocation"}, "INVALID", ""},
		"completion":     {total, jepsen.Options{Arguments: "completion"}, "valid", ""},
		"bad option":     {total, jepsen.Options{Arguments: "both"}, "error", "want invocation or completion"},
		"write":          {called(0, "write", "1", "ok", "2"), none, "error", "--arguments"},
		"cas":            {called(0, "cas", "[1 2]", "ok", "[1 3]"), none, "error", "--arguments"},
		"enqueue":        {called(0, "enqueue", "1", "ok", "2"), none, "error", "--arguments"},
		"transfer":       {called(0, "transfer", "{:from 0, :to 1, :amount 3}", "ok", "{:from 0, :to 1, :amount 2}"), none, "error", "--arguments"},
		"filled in":      {called(0, "write", "nil", "ok", "2") + called(0, "cas", "[nil 3]", "ok", "[2 3]"), none, "valid", ""},
		"client numbers": {hold(0, "2", "2") + hold(1, "1", "1"), none, "valid", "not fencing tokens"},
		"own processes":  {hold(2, "nil", "2") + hold(1, "nil", "1") + hold(2, "nil", "2"), none, "valid", "own process number"},
		"tokens":         {hold(0, "2", "2") + hold(1, "3", "1"), none, "INVALID", ""},
		"echoed tokens":  {hold(0, "2", "2") + hold(1, "1", "1"), jepsen.Options{Arguments: "completion"}, "INVALID", ""},
	})
}

func TestWhatJepsenAccepts(t *testing.T) {
	transfer := acked(1, "transfer", "{:from 0, :to 1, :amount 30}")
	keyed := func(key string) string {
		return acked(0, "txn", "[7 [[:w :a 1]]]") + called(1, "txn", "["+key+" [[:r :a nil]]]", "ok", "["+key+" [[:r :a 1]]]")
	}
	none, total := jepsen.Options{}, jepsen.Options{Total: "100"}
	runImportTests(t, map[string]importTest{
		"empty account":     {readOf(0, "{0 100}") + transfer, total, "valid", ""},
		"known balances":    {readOf(0, "{0 100}") + transfer, jepsen.Options{Initial: "{0 100, 1 0}"}, "valid", ""},
		"stale, but whole":  {transfer + readOf(0, "{0 100}"), jepsen.Options{Initial: "{0 100, 1 0}"}, "INVALID", ""},
		"funded account":    {transfer + readOf(0, "{0 70}"), total, "INVALID", ""},
		"nil balance":       {readOf(0, "{0 100, 1 nil}") + transfer, total, "INVALID", ""},
		"counter reads nil": {readOf(0, "nil") + acked(0, "add", "2") + readOf(1, "2"), none, "valid", ""},
		"nil after an add":  {acked(0, "add", "2") + readOf(0, "nil") + readOf(1, "2"), jepsen.Options{Initial: "0"}, "INVALID", ""},
		"only nil was read": {readOf(0, "nil") + acked(0, "add", "2") + readOf(0, "nil"), jepsen.Options{Initial: "0"}, "INVALID", ""},
		"counter from 10":   {acked(0, "add", "2") + readOf(1, "12"), jepsen.Options{Initial: "10"}, "valid", "minus the initial value 10"},
		"counter from text": {acked(0, "add", "2") + readOf(1, "12"), jepsen.Options{Initial: ":a"}, "error", "starts at an integer"},
		"keyed txn":         {keyed("7"), none, "valid", ""},
		"txn of other key":  {keyed("8"), none, "INVALID", ""},
		"repeated element":  {acked(0, "add", "1") + readOf(1, "[1 1]"), none, "INVALID", ""},
		"in a g-set":        {acked(0, "add", "1") + readOf(1, "[1 1]"), jepsen.Options{Model: "g-set"}, "INVALID", ""},
	})
}

func TestOneSidedHistories(t *testing.T) {
	const updates, reads = "No update succeeded", "No read succeeded"
	failed := func(f, value string) string {
		return called(5, f, value, "fail", value) + called(6, f, value, "info", value)
	}
	none := jepsen.Options{}
	runImportTests(t, map[string]importTest{
		"writes":       {failed("write", "1") + readOf(1, "nil"), none, "VACUOUS", updates},
		"initial":      {failed("write", "1") + readOf(1, "0"), jepsen.Options{Initial: "0"}, "VACUOUS", updates},
		"reads":        {acked(0, "write", "1") + failed("read", "nil"), none, "VACUOUS", reads},
		"adds":         {failed("add", "1") + readOf(1, "[]"), none, "VACUOUS", updates},
		"drain":        {acked(0, "enqueue", "1") + called(1, "drain", "nil", "fail", "nil"), none, "VACUOUS", reads},
		"transactions": {failed("txn", "[[:w 1 1]]") + acked(1, "txn", "[[:r 1 nil]]"), none, "VACUOUS", updates},
		"sends":        {failed("send", `[[:send "a" 7]]`) + pollOf(1, ""), none, "VACUOUS", updates},
		"invalid":      {failed("write", "1") + readOf(1, "2"), none, "INVALID", ""},
	})
}

func TestKafkaPositions(t *testing.T) {
	sent := sendAt(0, 0, 7) + sendAt(0, 1, 8) + sendAt(0, 2, 9) + acked(2, "assign", `["a"]`) + pollOf(2, "[0 7] [1 8] [2 9]")
	subscribed := sent + acked(1, "subscribe", `["a"]`)
	skip := called(1, "poll", "[[:poll] [:poll]]", "ok", `[[:poll {"a" [[0 7]]}] [:poll {"a" [[2 9]]}]]`)
	mixed := called(1, "txn", `[[:poll] [:send "a" 5] [:poll]]`, "ok", `[[:poll {"a" [[1 8]]}] [:send "a" [3 5]] [:poll {"a" [[0 7]]}]]`)
	for name, test := range map[string]struct{ history, want string }{
		"skip":                {subscribed + skip, "kafka invalid, poll skipped"},
		"rewind":              {subscribed + mixed, "kafka invalid, poll went back"},
		"rebalanced":          {subscribed + with(skip, "", `:rebalance-log [{:type :revoked, :keys ["a"]}]`), "kafka valid"},
		"rebalanced in a txn": {subscribed + with(mixed, "", `:rebalance-log [{:keys ("a")}]`) + pollOf(2, "[3 5]"), "kafka valid"},
		"other key":           {subscribed + with(skip, "", `:rebalance-log [{:keys ["b"]}]`), "kafka invalid, poll skipped"},
		"failed assign":       {sent + called(2, "assign", `["b"]`, "fail", `["b"]`) + pollOf(2, "[0 7]"), "kafka invalid, poll went back"},
		"failed poll":         {sent + pollOf(1, "[0 7]") + called(1, "poll", "[[:poll]]", "fail", "[[:poll]]") + pollOf(1, "[2 9]"), "kafka invalid, poll skipped"},
	} {
		made, err := jepsen.Read(strings.NewReader(test.history), jepsen.Options{})
		var exported bytes.Buffer
		if err == nil {
			err = jepsen.Write(&exported, &history.Run{History: made.History})
		}
		if got, again := outcomeOf(t, test.history), outcomeOf(t, exported.String()); err != nil || got != test.want || again != test.want {
			t.Errorf("%s: got %q, and %q after exporting (%v), want %q", name, got, again, err, test.want)
		}
	}
}
