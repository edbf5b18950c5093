package diagnosis

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
)

func TestNeighboursOfTheBetterKindAreRunOnTheGivenTarget(t *testing.T) {
	dir := t.TempDir()
	record := fixcheck.Record{Seed: 7, Replayed: fixcheck.Tally{Failed: 1, Runs: 8}, Redrawn: fixcheck.Tally{Failed: 20, Runs: 50}}
	saved := Neighbours{record, &spec.Trial{Target: "old", Nemesis: "kill", Seed: 7}}
	if err := saved.Write(dir); err != nil {
		t.Fatal(err)
	}
	n, err := ReadNeighbours(dir)
	if err != nil {
		t.Fatal(err)
	}
	got := n.neighbour(spec.Trial{Target: "new", Replay: dir}, n.redrawnIsBetter(), 2).Command("r")
	if want := "r run new --nemesis kill --seed 9"; got != want || n.Best() != saved.Redrawn {
		t.Errorf("got %q and %v, want %q and %v", got, n.Best(), want, saved.Redrawn)
	}
}
