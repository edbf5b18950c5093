package services

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// conclusion names the result of the check of a fix.
func conclusion(check ending) string {
	for _, c := range []struct{ words, name string }{
		{"the fix is confirmed", "confirmed"},
		{"the run before shrinking, or one like it", "fails before shrinking"},
		{"a short hunt fails", "fails in the hunt"},
		{"did not recur, but it is", "fails in a similar run"},
	} {
		if strings.Contains(strings.Join(strings.Fields(check.output), " "), c.words) {
			return c.name
		}
	}
	return [...]string{"passes without counts", "fails in the replay", "not confirmed"}[check.status]
}

// BenchmarkFixes hunts and shrinks each bug, and checks its partial and its right fix. A partial one that passes gets a default
// hunt of a minute.
func BenchmarkFixes(b *testing.B) {
	built := build(b, "../..")
	rows := [][]string{{"Bug", "Partial fix", "Right fix"}}
	for _, planted := range serviceBugs(b) {
		b.Run(planted.name, func(b *testing.B) {
			c := built.fresh(b)
			if hunt := c.hunt(planted.target, "--for=3m"); hunt.status != 1 {
				b.Fatal(hunt.output)
			}
			c.run("shrink", c.latest())
			shrunk := c.latest()
			partial, right := c.run("run", "--replay", shrunk, planted.at("partial")), c.run("run", "--replay", shrunk, planted.at("right"))
			row := []string{"`" + planted.name + "`", conclusion(partial), conclusion(right)}
			if partial.status == 0 {
				row[1] += [...]string{"; a hunt passes too", "; **a hunt fails**", "; a hunt is inconclusive"}[c.hunt(planted.at("partial"), "--for=1m").status]
			}
			if right.status != 0 {
				b.Log(right.output)
			}
			b.Log(row)
			rows = append(rows, row)
		})
	}
	printTable(rows)
}

// A kill exposes the bug, and only a power loss the partial fix. The similar runs have no power loss, but the hunt that found
// the bug was free to use one.
func TestHuntRefutesAPartialFix(t *testing.T) {
	testtier.Nightly(t, "hunts a service over Redis three times")
	c, planted := build(t, "../.."), bug{target: absolute(t, "testdata/redis-set.yaml") + ":bug=write-behind"}
	if hunt := c.hunt(planted.target, "--nemesis=kill,powerloss", "--seeds=40"); hunt.status != 1 {
		t.Fatal(hunt.output)
	}
	c.run("shrink", c.latest(), "--for=20s")
	shrunk := c.latest()
	if check := c.run("run", "--replay", shrunk, planted.at("partial")); check.status != 1 {
		t.Errorf("the partial fix:\n%s", check.output)
	}
	if check := c.run("run", "--replay", shrunk, planted.at("right")); conclusion(check) != "confirmed" || !strings.Contains(check.output, "also tried") {
		t.Errorf("the right fix:\n%s", check.output)
	}
}
