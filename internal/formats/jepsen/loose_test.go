package jepsen_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
)

func TestMarkers(t *testing.T) {
	const writes = `{"process":0,"type":"invoke","f":"write","value":1}
{"process":0,"type":"ok","f":"write","value":1}
{"process":1,"type":"invoke","f":"read"}
`
	const staleRead = `{"process":1,"type":"ok","f":"read","value":null}` + "\n"
	tests := map[string]importTest{
		"only markers":     {history: `{"event":"start"}`, starts: "error: line 1", says: "--field process="},
		"mapped in marker": {`{"at":1,"phase":"a"}` + writes, jepsen.Options{Fields: "time=at"}, "error", `no operation has the field "at"`},
		"ignored sign":     {writes + `{"op":"read"}` + "\n" + staleRead, jepsen.Options{Fields: "ignore=op"}, "INVALID", "1 marker"},
		"without invocations": {
			history: `{"process":0,"type":"ok","f":"write","value":"a"} {"type":"info","value":"b"}`, starts: "error", says: "may be an operation",
		},
	}
	for _, marker := range []string{
		`{"type":"info","event":"phase","phase":"DRAIN"}`,
		`{"type":"marker","name":"heal","time":-7}`,
		`{"event":"config","nodes":["n1"],"settings":{"f":1}}`,
		`{"type":"info","process":null,"f":"","key":"","value":null,"note":"x"}`,
		`{"type":"info","value":"healed"}`,
	} {
		text := marker + "\n" + writes + marker + "\n" + staleRead
		tests[marker] = importTest{history: text, starts: "INVALID", says: "Skipped 2 markers without a process or an operation: lines 1, 5."}
	}
	for _, damaged := range []string{
		`{}`,
		`{"time":5}`,
		`{"type":"ok"}`,
		`{"type":"invoke","note":"x"}`,
		`{"type":"info","process":1}`,
		`{"type":"info","f":"read"}`,
		`{"type":"info","f":7}`,
		`{"type":"info","key":"a"}`,
		`{"type":"okay","value":3}`,
		`{"typ":"ok","proces":1,"ff":"read"}`,
		`{"type":"return","client":1,"op":"lookup"}`,
		`{"op_id":3,"meta":{"node":"n1"}}`,
		`{"type":"info","steps":[["w",1,2]]}`,
		`{"entry":{"process":1,"type":"ok","f":"read","padding":"` + strings.Repeat("x", 100) + `"}}`,
	} {
		tests[damaged] = importTest{history: writes + damaged + "\n", starts: "error: line 4"}
	}
	runImportTests(t, tests)
}

func TestOversizedMarkersAndPaths(t *testing.T) {
	const marker = `{"event":"phase"}` + "\n"
	write := acked(0, "write", "1")
	long := both(write, ":meta ["+strings.Repeat("1 ", 300)+"]")
	runImportTests(t, map[string]importTest{
		"leading markers": {history: strings.Repeat(marker, 50_001) + write, starts: "error: line 1", says: "none of the first 50000 lines"},
		"later markers":   {history: write + strings.Repeat("{:event :phase}\n", 50_001), starts: "valid", says: "markers"},
		"long marker":     {history: write + `{:event "` + strings.Repeat("x", 1<<20) + `"}`, starts: "error: line 3"},
		"long list":       {long, jepsen.Options{Fields: "node=meta.0"}, "error: line 1", "--field ignore=meta"},
		"ignored list":    {long, jepsen.Options{Fields: "node=meta.0,ignore=meta"}, "valid", ""},
	})
}

func TestPaths(t *testing.T) {
	inside := func(field, format string) string {
		left, right := fmt.Sprintf(format, `"left"`), fmt.Sprintf(format, `"right"`)
		return both(acked(0, "write", "1"), field+" "+left) + both(readOf(1, "1"), field+" "+right)
	}
	fields := func(pairs string) jepsen.Options { return jepsen.Options{Fields: pairs} }
	wrapped := `{"op":{"process":0,"f":"write","type":"invoke","args":["a",1]}} {"op":{"process":0,"f":"write","type":"ok","args":["a",1]}}`
	inValue := acked(0, "write", "{:k 1, :v 5}") + called(1, "read", "{:k 1}", "ok", "{:k 1, :v 6}")
	runImportTests(t, map[string]importTest{
		"map":             {inside(":meta", "{:k %s, :term 1}"), fields("key=meta.k"), "INVALID", "Ignored fields: meta.term."},
		"deep and tagged": {inside(":Meta", "#a.B{:In {:k %s}}"), fields("key=meta.in.k"), "INVALID", ""},
		"dotted name":     {inside(":meta.k", "%s"), fields("key=meta.k"), "INVALID", ""},
		"known container": {inside(":debug", "{:k %s}"), fields("key=debug.k"), "INVALID", ""},
		"other member":    {inside(":meta", "{:k %s, :at :n1}"), fields("node=meta.at"), "error", "--field key=meta.k "},
		"ignored rest":    {inside(":meta", "{:k %s, :at :n1}"), fields("node=meta.at,ignore=meta"), "valid", ""},
		"misspelled":      {inside(":meta", "{:k %s}"), fields("key=meta.kk"), "error", `no operation has the field "meta.kk"`},
		"not a map":       {inside(":meta", "%s"), fields("key=meta.k"), "error", `no operation has the field "meta.k"`},
		"positions":       {wrapped, fields("process=op.process,f=op.f,type=op.type,key=op.args.0,value=op.args.1"), "valid", ""},
		"in the value":    {inValue, fields("key=value.k,value=value.v"), "INVALID", ""},
		"value stays":     {inValue, fields("key=value.k"), "INVALID", ""},
	})
	made, err := jepsen.Read(strings.NewReader(with(acked(0, "write", "1"), ":meta nil", ":meta {:node 2}")), fields("node=meta.node"))
	if err != nil || made.History.Operations[0].Node != "2" {
		t.Errorf("the node of a completion: got %v, %v", made.History.Operations, err)
	}
}

func TestMicroOperationsAsMaps(t *testing.T) {
	txn := func(process int, steps string) string { return called(process, "txn", steps, "ok", steps) }
	afterAppend := func(read string) string { return txn(0, `[{:f "append" :key "x" :value 1}]`) + txn(1, "["+read+"]") }
	none := jepsen.Options{}
	runImportTests(t, map[string]importTest{
		"fresh":          {afterAppend(`{:f :r :key "x" :values [1]}`), none, "valid", ""},
		"other names":    {afterAppend(`{:Op "READ" :k "x" :value nil :result [1]}`), none, "valid", ""},
		"stale":          {afterAppend(`{:f :r :key "x"}`), none, "INVALID", ""},
		"unknown member": {afterAppend(`{:f :r :key "x" :got [1]}`), none, "error: line 3", "--field value=value,value=got "},
		"mapped member":  {afterAppend(`{:f :r :key "x" :got [1]}`), jepsen.Options{Fields: "value=value,value=got"}, "valid", ""},
		"ignored member": {afterAppend(`{:f :r :key "x" :v [1] :ts 4}`), jepsen.Options{Fields: "ignore=ts"}, "valid", ""},
		"two values":     {afterAppend(`{:f :r :key "x" :value [] :values [1]}`), none, "error", "two members"},
		"no key":         {afterAppend(`{:f :r}`), none, "error", "needs a key"},
		"no value":       {afterAppend(`{:f :w :key "y"}`), none, "error", "needs a value"},
		"data":           {acked(0, "add", `{:f :w :key 1 :value 2}`) + readOf(1, `[{:f :w :key 1 :value 2}]`), none, "valid", ""},
	})
}

func TestTimesOfOtherClocks(t *testing.T) {
	const untimed = 0
	for _, test := range []struct {
		field, from, to string
		start, length   time.Duration
	}{
		{"time", "1790000000000000000", "1790000000002000001", 1, 2*time.Millisecond + 1},
		{"time", "1790000000000000", "1790000000002000", 1, 2 * time.Millisecond},
		{"time", "1790000000000", "1790000000002", 1, 2 * time.Millisecond},
		{"time", "1790000000", "1790000000.25", 1, 250 * time.Millisecond},
		{"time", `"2026-09-21T14:13:20Z"`, `"2026-09-21T14:13:20.002Z"`, 1, 2 * time.Millisecond},
		{"t_ms", "5", "7", 1, 2 * time.Millisecond},
		{"t_ns", "1790000000000", "1790000000002", 1790 * time.Second, 2},
		{"time", "1790000000", "1792000000", 1790 * time.Millisecond, 2 * time.Millisecond},
		{"time", "1790000000000000", "1790000002000000", 1, 2 * time.Millisecond}, // since a machine's start
		{"time", "1790000000", "1790000002", 0, untimed},
		{"time", "0.5", "0.75", 0, untimed},
	} {
		text := with(acked(0, "write", "1"), ":"+test.field+" "+test.from, ":"+test.field+" "+test.to)
		made, err := jepsen.Read(strings.NewReader(text), jepsen.Options{Fields: "time=" + test.field})
		if err != nil || made.History.Untimed != (test.length == untimed) {
			t.Fatalf("%v: got untimed %t and the error %v", test, made.History.Untimed, err)
		}
		if o := made.History.Operations[0]; test.length != untimed && (o.Invoke != test.start || o.Complete-o.Invoke != test.length) {
			t.Errorf("%v: got an operation from %v to %v", test, o.Invoke, o.Complete)
		}
	}
}
