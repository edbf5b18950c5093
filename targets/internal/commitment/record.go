package commitment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/targets/internal/line"
)

// A record is what a participant knows of a transaction, and a line of its log.
type record struct {
	Transaction
	state   State
	since   time.Time     // when it had its locks, by the wall clock; zero if it never had
	held    time.Duration // for how long, once it is decided
	changes []change
	refuses bool // it would make a balance negative

	heard    time.Time // when the last news of it came
	returned bool      // the node has been started since
}

// A change is of a key that a transaction has locked.
type change struct{ key, before, after string }

// String is STATE NAME COORDINATOR PARTICIPANT,… SINCE HELD and, for each key, its
// name and its values; times are in nanoseconds, and "-" is nobody.
func (r record) String() string {
	var since int64
	if !r.since.IsZero() {
		since = r.since.UnixNano()
	}
	text := fmt.Sprintf("%s %s %s %s %d %d", r.state, r.Name, cmp.Or(r.Coordinator, "-"), cmp.Or(strings.Join(r.Participants, ","), "-"), since, r.held)
	for _, c := range r.changes {
		text += " " + c.key + " " + c.before + " " + c.after
	}
	return text
}

func parseRecord(words []string) (record, error) {
	states := []State{Prepared, PreCommitted, Committed, Aborted}
	if len(words) < 6 || len(words)%3 != 0 || !slices.Contains(states, State(words[0])) {
		return record{}, fmt.Errorf("invalid record %.100q", strings.Join(words, " "))
	}
	times, err := line.Numbers(words[4:6])
	if err != nil {
		return record{}, err
	}
	r := record{Transaction: Transaction{Name: words[1]}, state: State(words[0]), held: time.Duration(times[1])}
	if words[2] != "-" {
		r.Coordinator, r.Participants = words[2], strings.Split(words[3], ",")
	}
	if times[0] != 0 {
		r.since = time.Unix(0, times[0])
	}
	for c := range slices.Chunk(words[6:], 3) {
		r.changes = append(r.changes, change{c[0], c[1], c[2]})
	}
	return r, nil
}
