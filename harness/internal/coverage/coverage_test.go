package coverage

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

func TestLogsAreNotData(t *testing.T) {
	type files = map[string]int64
	for _, test := range []struct {
		name    string
		changed files
		dropped int64
		noData  bool
	}{
		{"log, PID file and marker", files{"log/a.txt": 900, "store.pid": 6, "up": 0}, 512, true},
		{"only files of the harness", files{}, 0, true},
		{"a write-ahead log", files{"log/a.txt": 900, "000001.log": 70}, 0, false},
		{"files are not tracked", nil, 0, false},
		{"lost before any reading", files{}, 512, false},
		{"emptied before any reading", files{"journal": 0}, 512, false},
		{"a log that was emptied", files{"log/a.txt": 0}, 512, true},
		{"only a marker", files{"up": 0}, 0, true},
	} {
		activity := &history.Activity{Counts: map[history.Counter]int64{history.DiskWrites: 9, history.BytesDropped: test.dropped}}
		describeFiles(activity, map[cluster.Node]worlds.DiskUsage{"n1": {Changed: test.changed}, "n2": {Changed: files{}}}, []string{"log/*.txt"})
		if activity.NoData != test.noData {
			t.Errorf("%s: NoData is %v", test.name, activity.NoData)
		}
	}
}
