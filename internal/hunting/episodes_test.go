package hunting

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
)

func endOf(word, reason string) history.Event {
	e := cue.End.At()
	e.Detail, e.Reason = word, reason
	return e
}

// runWith returns a run directory with some events, in which n1 has logged a line.
func runWith(t *testing.T, line string, events ...history.Event) string {
	t.Helper()
	dir, text := t.TempDir(), []byte{}
	for _, e := range events {
		encoded, err := json.Marshal(e)
		if err != nil {
			t.Fatal(err)
		}
		text = append(append(text, encoded...), '\n')
	}
	logs := filepath.Join(dir, history.LogsDir, "n1")
	if err := os.MkdirAll(logs, 0o755); err != nil {
		t.Fatal(err)
	}
	for path, content := range map[string][]byte{filepath.Join(dir, history.NemesisFile): text, filepath.Join(logs, "stderr.log"): []byte(line + "\n")} {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestOnlyEpisodesThatTookEffectAreCovered(t *testing.T) {
	tally := newEpisodeTally()
	// The first has 15 pairs, and each of the others adds the 5 of its outage.
	tally.possible = []episode.Episode{
		{Victims: episode.Leader, Outage: "kill"}, {Victims: episode.Leader, Outage: "pause"}, {Victims: episode.Leader, Outage: "stop"},
	}
	tally.add(runWith(t, "no snapshot found",
		endOf("episode:leader:kill", ""), endOf("episode:leader:kill", ""), endOf("episode:leader:pause", "pause was skipped"),
		cue.Read.At("n1"), cue.Unread.At("n1", "n3"),
	))
	const want = "2 took effect, with 15 of 25 possible pairs of choices; 1 of 3 attempts to make an affected node the leader and read its data succeeded"
	if got := tally.headline(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	gaps := tally.gaps()
	if len(gaps) != 3 || gaps[0] != `episodes with the outage "pause", because pause was skipped` || !strings.Contains(gaps[1], "of n3 ") || !strings.Contains(gaps[2], "settings:") {
		t.Errorf("got the gaps %q, want the pause, n3 and snapshots", gaps)
	}
	byOutage := tally.grids()[episode.ByOutage]
	if !slices.Equal(byOutage.Header, []string{"", "kill", "pause", "stop"}) || !slices.Equal(byOutage.Rows[0], []string{"second fault: none", "2", "0", "0"}) {
		t.Errorf("got the grid %q", byOutage)
	}

	tally.add(runWith(t, "[INFO] raft: Installed remote snapshot"))
	if gaps := tally.gaps(); len(gaps) != 2 {
		t.Errorf("after a snapshot, got the gaps %q", gaps)
	}
}
