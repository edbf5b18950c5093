package jepsen_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
)

// verdictOf imports and checks a history. It returns the verdict, the warnings and the notes, or the error.
func verdictOf(t *testing.T, text string, o jepsen.Options) string {
	made, err := jepsen.Read(strings.NewReader(text), o)
	if err != nil {
		return "error: " + err.Error()
	}
	model, _ := checker.Named(made.Model)
	if made.Bank != nil {
		model = checker.BankOf(checker.BankRules{Accounts: len(made.Accounts), Balances: made.Bank.Balances, Total: made.Bank.Total})
	}
	result := checker.Check(t.Context(), &history.Run{History: made.History, Events: made.Events}, model, checker.Options{})
	return fmt.Sprintf("%s: %s%s", result.Judgement(), result.Vacuous, strings.Join(append(result.Notes, made.Notes...), " "))
}

// An importTest expects what verdictOf returns to start with one text and to contain another.
type importTest struct {
	history      string
	options      jepsen.Options
	starts, says string
}

func runImportTests(t *testing.T, tests map[string]importTest) {
	t.Helper()
	for name, test := range tests {
		if got := verdictOf(t, test.history, test.options); !strings.HasPrefix(got, test.starts) || !strings.Contains(got, test.says) {
			t.Errorf("%s: got %q, want %q … %q", name, got, test.starts, test.says)
		}
	}
}

// with adds fields to the invocation and to the completion of an operation.
func with(operation, invocation, completion string) string {
	lines := strings.Split(operation, "}\n")
	return fmt.Sprintf("%s, %s}\n%s, %s}\n", lines[0], invocation, lines[1], completion)
}

func both(operation, fields string) string { return with(operation, fields, fields) }

func readOf(process int, value string) string { return called(process, "read", "nil", "ok", value) }

// registers returns a correct history of several registers, whose operations have the fields that
// extra returns.
func registers(keys int, extra func(r *rand.Rand, process, key int) string) (text string) {
	r, held := rand.New(rand.NewPCG(3, 4)), map[int]string{}
	for i := range 100 {
		process, key := r.IntN(4), r.IntN(keys)
		operation := readOf(process, held[key])
		if held[key] == "" || r.IntN(2) == 0 {
			held[key] = fmt.Sprint(i % 5)
			operation = acked(process, "write", held[key])
		}
		text += both(operation, extra(r, process, key))
	}
	return text
}

func TestUnknownKeys(t *testing.T) {
	merged := func(field string) string {
		return both(acked(0, "write", "1"), field+` "left"`) + both(readOf(1, "1"), field+` "right"`)
	}
	shelves := registers(3, func(_ *rand.Rand, _, key int) string { return fmt.Sprint(":shelf ", key) })
	log := "0\t:invoke\t:write\t1\ta\n0\t:ok\t:write\t1\ta\n1\t:invoke\t:read\tnil\tb\n1\t:ok\t:read\t1\tb\n"
	none := jepsen.Options{}
	runImportTests(t, map[string]importTest{
		"usual name":        {merged(":k"), none, "error", "--field key=k "},
		"any name":          {merged(":shelf"), none, "error", "--field key=shelf "},
		"mapped":            {merged(":k"), jepsen.Options{Fields: "key=k"}, "INVALID", ""},
		"ignored":           {merged(":k"), jepsen.Options{Fields: "ignore=k"}, "valid", ""},
		"few calls have it": {acked(0, "write", "1") + acked(0, "write", "2") + both(readOf(1, "2"), ":k 1"), none, "error", "key=k"},
		"label":             {merged(":op-id"), none, "valid", "op-id"},
		"host":              {merged(":host"), none, "valid", "Ignored fields: host."},
		"long history":      {shelves, none, "error", "it has 3 values"},
		"long and mapped":   {shelves, jepsen.Options{Fields: "key=shelf"}, "valid", ""},
		"set":               {both(acked(0, "add", "1"), ":bag 1") + both(readOf(1, "[1]"), ":bag 2"), none, "error", "key=bag"},
		"text log":          {log, none, "error", "key=column5"},
		"mapped log":        {log, jepsen.Options{Fields: "key=column5"}, "INVALID", ""},
		"random label":      {registers(1, func(r *rand.Rand, _, _ int) string { return fmt.Sprint(":via ", r.IntN(3)) }), none, "valid", "Ignored fields: via."},
		"of the process":    {registers(1, func(_ *rand.Rand, process, _ int) string { return fmt.Sprint(":box ", process) }), none, "valid", "box"},
		"unique":            {registers(1, func(r *rand.Rand, _, _ int) string { return fmt.Sprint(":id ", r.Int64()) }), none, "valid", "id"},
		"one value":         {registers(1, func(*rand.Rand, int, int) string { return ":path 1" }), none, "valid", "path"},
		"misspelled":        {merged(":k"), jepsen.Options{Fields: "key=kk"}, "error", `no operation has the field "kk"`},
		"bad meaning":       {merged(":k"), jepsen.Options{Fields: "k=key"}, "error", "want MEANING=FIELD"},
		"two meanings":      {merged(":k"), jepsen.Options{Fields: "key=k,ignore=k"}, "error", "mapped twice"},
		"all renamed": {`{"Client":1,"event":"invoke","op":"write","arg":1} {"Client":1,"event":"ok","op":"write","arg":1}`,
			jepsen.Options{Fields: "process=Client,type=event,f=op,value=arg"}, "valid", ""},
	})
	if got := verdictOf(t, with(acked(0, "write", "1"), ":debug 1", ":latency 2, :exception {}"), none); strings.Contains(got, "Ignored") {
		t.Errorf("Jepsen's own fields are listed: %s", got)
	}
}

func TestUnknownTimes(t *testing.T) {
	joined := func(begin, end, format string) string {
		at := func(field string, time int) string { return field + " " + fmt.Sprintf(format, time) }
		return with(readOf(1, "nil"), at(begin, 50), at(end, 52)) + with(acked(2, "write", "6"), at(begin, 10), at(end, 13))
	}
	const date = `"2026-01-01T10:00:%dZ"`
	none := jepsen.Options{}
	runImportTests(t, map[string]importTest{
		"usual name":    {joined(":timestamp", ":timestamp", "%d"), none, "error", "--field time=timestamp "},
		"any name":      {joined(":zeit", ":zeit", "%d.5"), none, "error", "--field time=zeit "},
		"date":          {joined(":zeit", ":zeit", date), none, "error", "--field time=zeit "},
		"mapped":        {joined(":zeit", ":zeit", "#inst "+date), jepsen.Options{Fields: "time=zeit"}, "INVALID", ""},
		"start and end": {joined(":start", ":end", "%d"), none, "error", "--field time=start,time=end "},
		"both mapped":   {joined(":start", ":end", "%d"), jepsen.Options{Fields: "time=start,time=end"}, "INVALID", ""},
		"not a time":    {joined(":zeit", ":zeit", `"x%d"`), jepsen.Options{Fields: "time=zeit"}, "error", "neither a number nor"},
		"time of day":   {joined(":zeit", ":zeit", `"10:00:%d"`), none, "error", "--field time=zeit "},
		"index":         {joined(":index", ":index", "%d"), none, "error", "--field time=index"},
		"index mapped":  {joined(":index", ":index", "%d"), jepsen.Options{Fields: "time=index"}, "INVALID", ""},
		"half mapped":   {joined(":start", ":end", "%d"), jepsen.Options{Fields: "time=end"}, "error", "give every event a time"},
		"in order":      {with(readOf(1, "nil"), ":ts 1", ":ts 2") + with(acked(2, "write", "6"), ":ts 3", ":ts 4"), none, "valid", "Ignored fields: ts."},
		"second clock":  {with(readOf(1, "nil"), ":time 1, :ts 8", ":time 2, :ts 9") + with(acked(2, "write", "6"), ":time 3, :ts 3", ":time 4, :ts 4"), none, "valid", "ts"},
		"event counter": {with(readOf(1, "nil"), ":n 0", ":n 1") + with(readOf(1, "nil"), ":n 2", ":n 3") + with(acked(2, "write", "6"), ":n 0", ":n 1"), none, "valid", "n"},
	})
}
