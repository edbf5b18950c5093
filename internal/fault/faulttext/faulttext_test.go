package faulttext

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"
)

var known = []Family{
	{Name: "partition", Modes: []string{"silent", "reset"}, Rooms: true},
	{Name: "kill", Process: true},
	{Name: "bitflip", Files: true},
	{Name: "no-kill", Modes: []string{"slowly"}},
}

// A generator draws valid words.
type generator struct{ *rand.Rand }

func (g generator) oneOf(texts ...string) string { return texts[g.IntN(len(texts))] }

func (g generator) either() bool { return g.IntN(2) == 0 }

func (g generator) duration() time.Duration {
	return 1 + time.Duration(g.Int64N(int64(MaxDuration)))>>g.IntN(45)
}

func (g generator) nodes() (nodes []string) {
	for _, i := range g.Perm(12)[:2+g.IntN(3)] {
		nodes = append(nodes, fmt.Sprint("n", i+1))
	}
	return nodes
}

func (g generator) fault() Fault {
	family := known[g.IntN(len(known))]
	f := Fault{Family: family.Name, IfSupported: g.either(), Options: g.options(), Trigger: g.trigger()}
	f.Shape = g.oneOf("", "leader", "writer-minority", Nodes(g.nodes()...), ClientsOf(g.nodes()...))
	f.Mode = g.oneOf(append([]string{""}, family.Modes...)...)
	f.Selector = Selector{Role: g.oneOf("", "db"), To: g.oneOf("", "api", Nodes(g.nodes()...)), Port: g.oneOf("", "peer")}
	switch {
	case g.either():
	case family.Process && f.Trigger.Site == "": // A site trigger cannot follow a process.
		f.Process = g.oneOf("redis-server", "log", "before")
	case family.Files && f.Shape != "":
		f.Mode = g.oneOf("wal", "snap/1.db")
	case family.Rooms:
		nodes := g.nodes()
		f.Shape, f.Rooms = "", Rooms(nodes[:1], nodes[1:])
	}
	return f
}

func (g generator) options() (o Options) {
	for _, f := range o.durations() {
		if g.IntN(4) == 0 {
			*f.value = g.duration()
		}
	}
	if g.either() {
		o.Offset = -o.Offset
	}
	if g.IntN(4) == 0 {
		o.Length = Always
	}
	o.Writes = g.IntN(3)
	return o
}

func (g generator) trigger() (t Trigger) {
	switch g.IntN(3) {
	case 0:
		return t
	case 1:
		t.Site = Point{File: "wal/wal.go", Line: 1 + g.IntN(999), After: g.either(), Visit: g.IntN(3)}.String()
	default:
		var pattern string
		for range 1 + g.IntN(6) {
			pattern += g.oneOf("won", " ", ",", "n1", ":", "@", `"`, `\"`, `\\`, "\n", ":for=1s", "@log:", "@before:a.go:1", "é")
		}
		t = OnLine(pattern)
	}
	t.Node = g.oneOf("", "n2")
	return t
}

func TestListsSurviveARoundTrip(t *testing.T) {
	for seed := range uint64(2000) {
		g := generator{rand.New(rand.NewPCG(seed, 0))}
		faults := []Fault{g.fault(), g.fault(), g.fault()}
		limits := Limits{Without: []string{g.oneOf("partition", "bitflip")}, MaxSkew: g.duration()}
		timing := Timing{
			Hold: g.duration(), Rest: g.duration(), Search: g.duration() / 2, Count: g.IntN(MaxCases + 1),
			Turns: g.either(), Unaimed: g.either(), Measure: g.either(),
		}
		words := append(limits.Words(), Overlap, timing.String())
		for _, f := range faults {
			words = append(words, f.String())
		}
		g.Shuffle(len(words), func(i, j int) { words[i], words[j] = words[j], words[i] })

		if got := Split(Join(words...)); !slices.Equal(got, words) {
			t.Fatalf("seed %d: %q became %q", seed, words, got)
		}
		for _, f := range faults {
			if got, err := ParseFault(f.String(), known); err != nil || got.Fault != f || got.Text != f.String() {
				t.Fatalf("seed %d: %s became %#v: %v", seed, f, got, err)
			}
		}
		var gotLimits Limits
		for _, word := range words {
			if _, err := gotLimits.Add(word, known); err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
		}
		if !reflect.DeepEqual(gotLimits, limits) {
			t.Fatalf("seed %d: %+v became %+v", seed, limits, gotLimits)
		}
		if got, err := ParseCases(timing.String()); err != nil || got != timing {
			t.Fatalf("seed %d: %+v became %+v: %v", seed, timing, got, err)
		}
	}
}

func TestAWordKeepsItsSpellingExceptInItsTrigger(t *testing.T) {
	for text, want := range map[string]string{
		"kill:every=1d:one:for=1000ms": "kill:every=1d:one:for=1000ms",
		"kill@n1:log: won":             `kill@n1:log:"won"`,
		"kill@after:wal.go:12#1":       "kill@after:wal.go:12",
	} {
		if got, err := ParseFault(text, known); err != nil || got.Text != want {
			t.Errorf("%s became %s, want %s: %v", text, got.Text, want, err)
		}
	}
}

func TestOnLineEscapes(t *testing.T) {
	if got, want := OnLine("a\"b\\\"c\\\\\"\n").After("kill"), `kill@log:"a\x22b\x22c\\\x22\n"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSkim(t *testing.T) {
	got := Skim(`kill,clock:if-supported@log:"a,pause", flush at 1s`)
	want := []Mention{{Name: "kill", Alone: true}, {Name: "clock", IfSupported: true}, {Name: "flush"}}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
