package history_test

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestTheTimeForReadsIsAWait(t *testing.T) {
	want := []history.Wait{{Fault: 1, Length: time.Second}, {Length: 8200 * time.Millisecond}}
	if got, err := history.ParseWaits("inject1=1s," + want[1].String()); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v (%v), want %v", got, err, want)
	}
	for _, text := range []string{"reads=1s,reads=2s", "reads1=1s", "reads=0s"} {
		if got, err := history.ParseWaits(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}

func TestParseWaits(t *testing.T) {
	want := []history.Wait{{Fault: 1, Heal: true, Length: 77200 * time.Millisecond}, {Fault: 12, Length: 800 * time.Millisecond}}
	got, err := history.ParseWaits(want[0].String() + ", " + want[1].String())
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	for _, text := range []string{"", "heal1", "heal0=1s", "heal1=3", "heal1=-1s", "heal1=25h", "skip1=1s", "heal1=1s,", "heal1=1s,heal1=2s"} {
		if got, err := history.ParseWaits(text); err == nil {
			t.Errorf("%q is accepted as %v", text, got)
		}
	}
}
