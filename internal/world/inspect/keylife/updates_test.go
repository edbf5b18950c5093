package keylife

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
)

func operation(t *testing.T, kind history.Kind, key, input, output string) history.Operation {
	t.Helper()
	o := history.Operation{Kind: kind, Key: key, Outcome: history.OK}
	if err := o.Input.UnmarshalJSON([]byte(input)); err != nil {
		t.Fatal(err)
	}
	if err := o.Output.UnmarshalJSON([]byte(output)); err != nil {
		t.Fatal(err)
	}
	return o
}

// request adds an operation outside the witness to the history.
func (s *scene) request(at time.Duration, o history.Operation) {
	o.Invoke, o.Complete = at, at+time.Millisecond
	s.run.History.Operations = append(s.run.History.Operations, o)
}

func TestUpdatesOutsideTheWitnessAreListed(t *testing.T) {
	const none = "null"
	for _, c := range []struct {
		scene, kind        history.Kind
		key, input, output string
		listed             bool
	}{
		{history.Write, history.Delete, "k0.0", none, none, true},
		{history.Write, history.Delete, "k0.1", none, none, false},
		{history.Write, history.Write, "k0.0", "7", none, true},
		{history.Write, history.CompareAndSet, "k0.0", "[340,7]", none, true},
		{history.Write, history.CreateIfAbsent, "k0.0", "7", none, true},
		{history.Write, history.Increment, "k0.0", "1", none, true},
		{history.Write, history.Read, "k0.0", none, "340", false},
		{history.Write, history.Transact, "", `[["w","k0.0",7]]`, none, true},
		{history.Write, history.Transact, "", `[["r","k0.0",null],["w","k0.1",7]]`, none, false},
		{history.Write, history.Send, "", `[["k0.0",null,7]]`, none, true},
		{history.Write, kv.Put, "", `{"key":"k0.0","value":7}`, none, true},
		{history.Write, kv.Delete, "", `{"key":"k0.0"}`, none, true},
		{history.Write, kv.Get, "", `{"key":"k0.0"}`, none, false},
		{history.Write, kv.Transact, "", `{"then":[{"op":"del","key":"k0.0"}]}`, none, true},
		{history.Write, kv.Transact, "", `{"then":[{"op":"get","key":"k0.0"}]}`, none, false},
		{history.Write, kv.Grant, "", `{"key":"k0.0","value":7,"ttl_ms":2000}`, none, true},
		{history.Write, kv.Renew, "", `{"key":"k0.0"}`, none, true},
		{history.Add, history.Remove, "", "340", none, true},
		{history.Add, history.Remove, "", "339", none, false},
		{history.Add, history.Add, "", "340", none, true},
		{history.Add, history.Add, "", "7", none, false},
		{history.Add, history.Dequeue, "", none, "340", true},
		{history.Add, history.Dequeue, "", none, none, false},
	} {
		for _, outcome := range []history.Outcome{history.OK, history.Info, history.Fail} {
			s, o := newScene(c.scene), operation(t, c.kind, c.key, c.input, c.output)
			s.run.Manifest.Kinds, o.Outcome = kvop.Kinds, outcome
			s.request(time.Second, o)
			s.request(2*time.Hour, o) // after the violation
			want := 0
			if c.listed && outcome != history.Fail {
				want = 1
			}
			if got := s.Table(s.run, secrets.MaskNamed).Updates; len(got) != want {
				t.Errorf("%+v, %s: listed %v", c, outcome, got)
			}
		}
	}
}

func TestDeletesAreListedBeforeOtherUpdates(t *testing.T) {
	s, remove := newScene(history.Write), history.Operation{Kind: history.Delete, Key: "k0.0", Outcome: history.OK}
	s.request(time.Millisecond, remove) // before the followed value
	s.request(time.Second, remove)
	for i := range 30 {
		s.request(time.Minute+time.Duration(i), operation(t, history.Write, "k0.0", fmt.Sprint(i), "null"))
	}
	kinds := xslices.Map(s.Table(s.run, secrets.MaskNamed).Updates, func(o history.Operation) history.Kind { return o.Kind })
	if want := append([]history.Kind{history.Delete, history.Delete}, slices.Repeat([]history.Kind{history.Write}, 10)...); !slices.Equal(kinds, want) {
		t.Errorf("got %v, want %v", kinds, want)
	}
	s.expect(t, `Updates left out: 20\.`)
}

func TestATombstoneOutsideTheWitnessIsFollowed(t *testing.T) {
	const tombstone = `{"key":"k0.0","deleted":true}`
	s := newScene(history.Write)
	s.do(Event{Kind: Write, Name: "log"}, entry(lastValue))
	s.request(s.now, history.Operation{Kind: history.Delete, Key: "k0.0", Outcome: history.OK})
	s.do(Event{Kind: Write, Name: "graves"}, tombstone)
	s.send("n2", tombstone)
	s.do(Event{Kind: Truncate, Name: "graves"}, "")
	s.expect(t, `stored k0.0 graves`, `sent k0.0 received by n2`, `dropped k0.0 graves truncated`, `!no other copy`)
}

func TestTheRemoveOfAnElementIsNotFoldedIntoItsAdd(t *testing.T) {
	s := newScene(history.Add)
	for value := firstValue; value <= lastValue; value++ {
		s.send("n2", fmt.Sprint("element=", value))
	}
	s.request(s.now+time.Millisecond, operation(t, history.Remove, "", "340", "null"))
	s.send("n2", "element=340")
	s.expect(t, `sent 340 .*\n.*sent 340 `, `!1 more`)
}
