package identity

import (
	"reflect"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestSignatureSurvivesEdits(t *testing.T) {
	for want, logs := range map[string][]string{
		"node crashed in wal.Log.load: index out of range [N] with length N": {
			"panic: runtime error: index out of range [7] with length 3\ngoroutine 1 [running]:\nexample.com/kv/wal.(*Log).load(0xc0001, {0x1, 0x2})\n\t/src/wal.go:31 +0x1d",
			"panic: runtime error: index out of range [-1] with length 0 [recovered]\ngoroutine 9 [running]:\npanic({0x1?, 0x2?})\n\t/go/panic.go:1\nexample.com/kv/v2/wal.(*Log).load.func2(...)\n\t/other/wal.go:58",
		},
		"node crashed in main.open: bad record": {"panic: bad record\ngoroutine 1 [running]:\nlog.Panicf({0x1})\n\t/go/log.go:1\nmain.open()\n\t/main.go:3"},
		"node crashed: read state.json: invalid character N in literal": {
			"ERROR a peer is down\n2026/01/02 03:04:05 main.go:12: read /tmp/run-1/n1/state.json: invalid character '\\x00' in literal",
			"2027/11/12 13:14:15.123 store.go:99: read /data/state.json: invalid character 'x' in literal",
		},
		"node crashed: cannot replay entry N: EOF": {
			`{"level":"fatal","ts":1.5,"msg":"cannot replay entry 12","error":"EOF"}`, "[n3] Dec 31 cannot replay entry 0x1f: EOF",
		},
		"node crashed in Log.read: java.io.EOFException": {"Caused by: java.io.EOFException\n\tat org.example.Log.read(Log.java:12)"},
		"node crashed in load: KeyError: N":              {"Traceback (most recent call last):\n  File \"/s.py\", line 3, in load\nKeyError: 'k1.4'"},
		"node crashed: exit status 1":                    {""},
	} {
		for _, log := range logs {
			id := OfCrash("exit status 1", log)
			parsed, err := Parse(id.String())
			if id.String() != want || err != nil || !reflect.DeepEqual(parsed, id) {
				t.Errorf("%q:\n got %s (%v)\nwant %s", log, id, err, want)
			}
		}
	}
}

func TestCovers(t *testing.T) {
	found := ID{Anomaly: crashed, Function: "main.load", Message: "read: unexpected EOF"}
	for text, want := range map[string]bool{
		"node crashed after restart in main.load: read: unexpected EOF": true,
		"node crashed in main.load":                                     true,
		"node crashed: read: *":                                         true,
		"node crashed: read":                                            false,
		"node crashed in main.save: read: unexpected EOF":               false,
		"log pattern: read: unexpected EOF":                             false,
	} {
		if id, err := Parse(text); err != nil || id.Covers(found) != want {
			t.Errorf("%s: covers it: %v, %v; want %v", text, !want, err, want)
		}
	}
}

func TestInvalidKnownFindings(t *testing.T) {
	for text, reason := range map[string]string{"stale read": "too broad", "stale read after pause": " ", "stale read after pause, kill": "a list"} {
		if known, err := KnownOf(history.Claim{Known: map[string]string{text: reason}}); err == nil || len(known) > 0 {
			t.Errorf("%q with the reason %q was accepted", text, reason)
		}
	}
}
