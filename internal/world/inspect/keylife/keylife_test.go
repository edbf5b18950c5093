package keylife

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/binary"
	"encoding/gob"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
)

// In a scene, clients have written the values from firstValue to lastValue in turn, and a read has missed the last one.
const firstValue, lastValue = 300, 340

type scene struct {
	*Tape
	run *history.Run
	now time.Duration
}

func keyOf(value int64) string { return fmt.Sprint("k0.", value%2) }

func newScene(kind history.Kind) *scene {
	run := &history.Run{Manifest: history.Manifest{Nodes: []string{"n1", "n2", "n3"}}}
	var o history.Operation
	for value := int64(firstValue); value <= lastValue; value++ {
		at := time.Duration(value) * time.Millisecond
		o = history.Operation{Kind: kind, Input: history.Ints(value), Invoke: at, Complete: at + 1, Outcome: history.OK}
		if kind != history.Add {
			o.Key = keyOf(value)
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	query := NewQuery(run, anomaly.Violation{Key: o.Key, Witness: []history.Operation{o}}, time.Hour)
	return &scene{Tape: NewTape(*query), run: run}
}

// do adds an event of n1, a second after the previous one.
func (s *scene) do(e Event, data string) *Event {
	s.now += time.Second
	e.Time, e.Node = s.now, "n1"
	if e.Object == nil {
		e.Object = e.Name
	}
	return s.Add(e, []byte(data))
}

// send adds a message from n1 in two writes.
func (s *scene) send(to, data string) {
	for _, half := range []string{data[:len(data)/2], data[len(data)/2:]} {
		sent := s.do(Event{Kind: Send, Name: to}, half)
		s.Add(Event{Kind: Receive, Time: s.now, Node: to, Message: sent, Size: sent.Size}, nil)
		s.now -= time.Second
	}
	s.now += time.Second
}

func entry(value int64) string { return fmt.Sprintf(`{"key":%q,"value":%d}`, keyOf(value), value) }

// expect requires that the table matches each pattern, or does not if that begins with "!".
func (s *scene) expect(t *testing.T, patterns ...string) {
	t.Helper()
	table := s.Table(s.run, secrets.MaskNamed)
	var text string
	for _, r := range table.Rows {
		text += fmt.Sprintln(r.Nodes, r.Verb, r.Subject, r.Detail, r.Bytes, r.Frames)
	}
	text += strings.Join(table.Notes, "\n")
	for _, pattern := range patterns {
		expression, negated := strings.CutPrefix(pattern, "!")
		if regexp.MustCompile(expression).MatchString(text) == negated {
			t.Errorf("want %s in\n%s", pattern, text)
		}
	}
}

func TestEncodings(t *testing.T) {
	b64 := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	formats := map[string]func(key string, value int64) string{
		"json":        func(_ string, v int64) string { return entry(v) },
		"value first": func(k string, v int64) string { return fmt.Sprintf(`{"value":%d,"key":%q}`, v, k) },
		"http": func(k string, v int64) string {
			return fmt.Sprintf("PUT /%s HTTP/1.1\r\nContent-Length: 3\r\n\r\n%d", k, v)
		},
		"redis":        func(k string, v int64) string { return fmt.Sprintf("$4\r\n%s\r\n$3\r\n%d\r\n", k, v) },
		"cas":          func(k string, v int64) string { return fmt.Sprintf("%s old=%d new=%d", k, v-2, v) },
		"adjacent":     func(k string, v int64) string { return fmt.Sprint("\x04\x03", k, v) },
		"counted":      func(k string, v int64) string { return fmt.Sprint("\x04", k, "\x03", v, "77") },
		"base64 parts": func(k string, v int64) string { return fmt.Sprintf(`{"k":%q,"v":%q}`, b64(k), b64(fmt.Sprint(v))) },
		"base64 twice": func(_ string, v int64) string { return b64(`"` + b64(entry(v)) + `"`) },
		"hex":          func(_ string, v int64) string { return fmt.Sprintf("%x", entry(v)) },
		"hex parts":    func(k string, v int64) string { return fmt.Sprintf("%x %x", k, fmt.Sprint(v)) },
		"big 64":       func(k string, v int64) string { return string(binary.BigEndian.AppendUint64([]byte(k), uint64(v))) },
		"little 32": func(k string, v int64) string {
			return string(binary.LittleEndian.AppendUint32([]byte("\x04"+k), uint32(v)))
		},
		"zigzag": func(k string, v int64) string { return string(binary.AppendVarint([]byte(k), v)) },
		"protobuf": func(k string, v int64) string {
			return string(binary.AppendUvarint([]byte("\x0a\x04"+k+"\x10"), uint64(v)))
		},
		"msgpack": func(k string, v int64) string {
			return string(binary.BigEndian.AppendUint16([]byte("\xa4"+k+"\xa1V\xcd"), uint16(v)))
		},
		"gob": func(k string, v int64) string {
			var b strings.Builder
			if err := gob.NewEncoder(&b).Encode(Item{k, v}); err != nil {
				t.Fatal(err)
			}
			return b.String()
		},
	}
	for shift := range 4 {
		formats[fmt.Sprint("base64 ", shift)] = func(_ string, v int64) string { return "abc"[:shift] + b64("\x00\x01\x02"[:shift]+entry(v)) }
	}
	for name, format := range formats {
		t.Run(name, func(t *testing.T) {
			s := newScene(history.Write)
			for value := int64(firstValue); value < lastValue; value++ {
				s.send("n3", format(keyOf(value), value))
			}
			s.send("n2", format(keyOf(lastValue), lastValue))
			s.expect(t, `sent k0.0=340 received by n2`, `!by n3`, `k0.0=340 was never seen on n3 `)
		})
	}
}

func TestAnIndexIsNotAValue(t *testing.T) {
	for _, kind := range []history.Kind{history.Write, history.Add, history.Enqueue} {
		s := newScene(kind)
		for value := int64(firstValue); value < lastValue; value++ {
			s.send("n3", fmt.Sprintf("%s index=%d value=%d", keyOf(value), value+30, value))
		}
		s.send("n2", "k0.0 index=370 value=340")
		s.expect(t, `sent \S*340 received by n2`, `!by n3`)
	}
}

func TestNoAbsenceIfDataMayHideTheValue(t *testing.T) {
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	fmt.Fprint(w, strings.Repeat(entry(lastValue), 9))
	w.Close()
	for want, hide := range map[string]func(*scene){
		`\(compressed\)`: func(s *scene) { s.send("n3", compressed.String()) },
		`\(encrypted\)`:  func(s *scene) { s.send("n3", "\x17\x03\x03\x00\x02ab") },
		`its limit`:      func(s *scene) { s.reserve(maxTape, s.now) },
	} {
		s := newScene(history.Write)
		s.send("n2", entry(lastValue))
		hide(s)
		s.expect(t, want, `!never seen`)
	}
}

func TestFiles(t *testing.T) {
	compact := []Frame{{Function: "main.(*store).compact", File: "a/log.go", Line: 7}}
	replace := func(s *scene, contents string) {
		s.do(Event{Kind: Write, Name: "tmp", Stack: compact}, contents)
		s.do(Event{Kind: Rename, Object: "tmp", Name: "log"}, "")
		s.do(Event{Kind: Remove, Name: "log", Text: "replaced"}, "")
	}
	losePower := func(s *scene, left string) {
		s.do(Event{Kind: Survive, Name: "log"}, left)
		s.do(Event{Kind: Damage, Text: "power loss"}, "")
	}
	for want, then := range map[string]func(*scene){
		`stored k0.0=340 log; not synced`: func(*scene) {},
		`log; synced at 2.0`:              func(s *scene) { s.do(Event{Kind: Sync, Name: "log", Size: 99, Began: s.now}, "") },
		`read back k0.0=340`:              func(s *scene) { s.do(Event{Kind: Read, Name: "log"}, entry(lastValue)) },
		`k0.0=338 .*older than k0.0=340`:  func(s *scene) { s.do(Event{Kind: Write, Name: "log", Offset: 99}, entry(338)) },
		`dropped k0.0=340 log truncated`:  func(s *scene) { s.do(Event{Kind: Truncate, Name: "log", Offset: 9}, "") },
		`dropped k0.0=340 log overwrit`:   func(s *scene) { s.do(Event{Kind: Write, Name: "log"}, entry(339)) },
		`left out .*compact \(log.go:7\)`: func(s *scene) { replace(s, entry(339)) },
		`log is opaque, and may have it`:  func(s *scene) { replace(s, "\x1f\x8b\x08") },
		`!dropped|left out`:               func(s *scene) { replace(s, entry(339)+entry(lastValue)) },
		`lost k0.0=340 .*no other copy`:   func(s *scene) { losePower(s, entry(lastValue)[:20]) },
		`!lost`:                           func(s *scene) { losePower(s, entry(lastValue)) },
	} {
		s := newScene(history.Write)
		s.do(Event{Kind: Write, Name: "log"}, entry(lastValue))
		then(s)
		s.expect(t, want)
	}
}

func TestRepeatsAreFoldedUntilTheirBytesChange(t *testing.T) {
	s := newScene(history.Write)
	for i := range 200 {
		s.send("n2", fmt.Sprintf(`{"key":"k0.0","value":340,"ts":%d}`, 1041+i/100))
	}
	s.expect(t, `^.* 99 more .*"ts":1041.*\n.* 99 more .*"ts":1042.*\nk0.0=340 was never`)
}

func TestSecretsAreHidden(t *testing.T) {
	s := newScene(history.Write)
	s.send("n2", "Authorization: Bearer "+strings.Repeat("hunter2.", 30)+"\r\n\r\n"+entry(lastValue))
	s.send("n3", "*2\r\n$4\r\nauth\r\n$7\r\nhunter2\r\n"+entry(lastValue))
	s.expect(t, `by n2`, `n3`, `"value":340`, `!hunter2`)
}

func TestCrash(t *testing.T) {
	run := &history.Run{Events: []history.Event{{Type: history.Crash, Time: time.Minute, Nodes: []string{"n1"}}}}
	s := &scene{Tape: NewTape(*NewQuery(run, anomaly.Violation{Time: time.Minute}, time.Minute)), run: run, now: 40 * time.Second}
	s.do(Event{Kind: Read, Name: "log"}, "an earlier life")
	s.do(Event{Kind: Start}, "")
	s.do(Event{Kind: Read, Name: "log"}, "torn")
	poison := s.Add(Event{Kind: Send, Time: s.now, Node: "n2", Name: "n1"}, []byte("poison"))
	s.do(Event{Kind: Receive, Message: poison}, "")
	s.do(Event{Kind: Stop, Text: "exit status 2"}, "")
	s.expect(t, `read back .* 2000.0 ms before the crash torn`, `from n2.* 1000.0 ms before the crash poison`, `!earlier`)
}

func FuzzTable(f *testing.F) {
	f.Add("k0.0 v340_abc MzQw 6b302e30\x03340\xfe", true, false)
	f.Add("k0.0,340,\x01\x54", false, true)
	f.Fuzz(func(t *testing.T, data string, large, set bool) {
		s := newScene(history.Write)
		if set {
			s = newScene(history.Add)
		}
		if large {
			s.run.Manifest.ValueSize = 32
		}
		s.send("n2", data)
		s.do(Event{Kind: Write, Name: "k0.0"}, data)
		s.do(Event{Kind: Survive, Name: "k0.0"}, data)
		s.do(Event{Kind: Damage}, "")
		s.expect(t, `!(?m)^\[n1\] lost`, `![\x00-\x09]`)
	})
}
