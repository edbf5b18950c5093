package target

import (
	"fmt"
	"strconv"

	"github.com/rashomon-io/rashomon/harness"
)

// settings are the tuning parameters of a replica.
type settings struct {
	messageBytes    int // of entries in one append message; 0 means one entry
	inflight        int // append messages to a follower that are not acknowledged
	snapshotEntries int // applied between snapshots
	trailingEntries int // kept in memory before a snapshot
	electionTicks   int
}

// A tunable declares a setting and says where its value goes.
type tunable struct {
	harness.Setting
	field *int
	least int
}

func (s *settings) tunables() []tunable {
	return []tunable{
		{harness.Setting{Name: "message_bytes", Values: []string{"1048576", "256", "0"}}, &s.messageBytes, 0},
		{harness.Setting{Name: "inflight", Values: []string{"256", "16", "4"}}, &s.inflight, 1},
		{harness.Setting{Name: "snapshot_entries", Values: []string{"500", "50", "10000"}}, &s.snapshotEntries, 1},
		{harness.Setting{Name: "trailing_entries", Values: []string{"100", "10", "0"}}, &s.trailingEntries, 0},
		{harness.Setting{Name: "election_ticks", Values: []string{"6", "4", "10"}}, &s.electionTicks, 2},
	}
}

func declaredSettings() (declared []harness.Setting) {
	for _, t := range new(settings).tunables() {
		declared = append(declared, t.Setting)
	}
	return declared
}

// parseSettings reads Place.Settings. A missing setting has its default.
func parseSettings(values map[string]string) (s settings, err error) {
	for _, t := range s.tunables() {
		text, set := values[t.Name]
		if !set {
			text = t.Values[0]
		}
		*t.field, err = strconv.Atoi(text)
		if err != nil || *t.field < t.least {
			return settings{}, fmt.Errorf("invalid setting %s=%q (want an integer of at least %d)", t.Name, text, t.least)
		}
	}
	return s, nil
}
