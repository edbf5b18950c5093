package load_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
)

func check(t *testing.T, text, level string) checker.Result {
	t.Helper()
	loaded, err := read(text)
	if err != nil {
		t.Fatal(err)
	}
	if level != "" {
		loaded.Run.Manifest.Claim.Guarantees = []string{level}
	}
	return checker.Check(t.Context(), loaded.Run, checker.Transactions, checker.Options{})
}

func TestPlumeVerdicts(t *testing.T) {
	const (
		readBeforeWrite = "r(1,1,0,0) w(1,1,1,1) r(1,0,2,2)" // The order of lines is not real time.
		missesOwnWrite  = "w(1,1,0,7) r(1,0,0,3)"            // The order of a session is not that of the numbers.
		writeSkew       = "r(1,0,0,0) r(2,0,1,1) w(2,1,0,0) w(1,1,1,1)"
	)
	for _, c := range []struct {
		lines, level string
		want         checker.Conformance
	}{
		{readBeforeWrite, "", checker.AsClaimed},
		{readBeforeWrite, history.StrictSerializable, checker.Undecided},
		{readBeforeWrite, history.StrongSnapshot, checker.Undecided},
		{readBeforeWrite, history.Linearizable, checker.Undecided},
		{missesOwnWrite, "", checker.NotAsClaimed},
		{missesOwnWrite, history.Causal, checker.NotAsClaimed},
		{missesOwnWrite, history.Serializable, checker.AsClaimed},
		{writeSkew, history.Serializable, checker.NotAsClaimed},
		{writeSkew, history.SnapshotIsolation, checker.AsClaimed},
		{"r(1,5,1,0) w(1,5,0,-1) w(2,1,1,0)", history.ReadCommitted, checker.NotAsClaimed},
		{"w(1,5,0,-1) r(1,9,0,-1) r(1,0,0,0) w(1,6,0,0)", "", checker.AsClaimed},
		{"r(1,0,0,1) w(1,1,0,1) w(1,0,9,0) w(2,0,9,0)", "", checker.AsClaimed},
	} {
		got := check(t, strings.ReplaceAll(c.lines, " ", "\n"), c.level)
		if got.AsClaimed != c.want || slices.Contains(got.Transactions.Held, history.StrongSnapshot) {
			t.Errorf("%s at %q: %s, with %v proven; want %s: %s", c.lines, c.level, got.AsClaimed, got.Transactions.Held, c.want, got.Why())
		}
	}
}

type step struct {
	write      bool
	key, value int
}

// serial reports whether some interleaving of the sessions explains every read.
func serial(sessions [][][]step, state [2]int) bool {
	done := true
next:
	for i, session := range sessions {
		if len(session) == 0 {
			continue
		}
		done = false
		after := state
		for _, s := range session[0] {
			if s.write {
				after[s.key] = s.value
			} else if after[s.key] != s.value {
				continue next
			}
		}
		rest := slices.Clone(sessions)
		rest[i] = session[1:]
		if serial(rest, after) {
			return true
		}
	}
	return done
}

func TestPlumeAgainstBruteForce(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	seen := map[checker.Conformance]int{}
	for range 600 {
		sessions, lines := make([][][]step, 3), make([]string, 3)
		var written [2]int
		for id := range 6 {
			session := random.IntN(len(sessions))
			steps := make([]step, 1+random.IntN(2))
			for i := range steps {
				s, kind := step{write: random.IntN(2) == 0, key: random.IntN(2)}, "r"
				s.value = max(0, written[s.key]-random.IntN(2))
				if s.write {
					written[s.key]++
					s.value, kind = written[s.key], "w"
				}
				steps[i] = s
				lines[session] += fmt.Sprintf("%s(%d,%d,%d,%d)\n", kind, s.key, s.value, session, id)
			}
			sessions[session] = append(sessions[session], steps)
		}
		text := strings.Join(lines, "")
		got := check(t, text, "")
		seen[got.AsClaimed]++
		if want := serial(sessions, [2]int{}); got.AsClaimed != checker.Undecided && want != (got.AsClaimed == checker.AsClaimed) {
			t.Fatalf("%s, but a serial order exists: %v\n%s", got.AsClaimed, want, text)
		}
	}
	t.Log(seen)
	if seen[checker.AsClaimed] < 100 || seen[checker.NotAsClaimed] < 100 {
		t.Errorf("too few histories were decided: %v", seen)
	}
}
