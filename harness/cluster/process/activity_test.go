//go:build linux || darwin

package process

import (
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

func readActivity(t *testing.T, c *loopback) worlds.Activity {
	t.Helper()
	activity, err := c.Activity(t.Context())
	must(t, err)
	return activity
}

func TestLinkActivity(t *testing.T) {
	c, _ := build(t, 3, testProgram)
	start(t, c)
	used, idle := cluster.Link{From: "n1", To: "n2"}, cluster.Link{From: "n1", To: "n3"}
	_, err := request(c.Address("n1"), "ask n2", time.Minute)
	must(t, err)
	if links := readActivity(t, c).Links; links[used].Total == 0 || links[used].Faulted != 0 {
		t.Errorf("a healthy link has %+v", links[used])
	}
	must(t, c.SetLinks(t.Context(), []cluster.Link{used, idle}, cluster.Condition{Cut: cluster.Reset}))
	_, err = request(c.Address("n1"), "ask n2", time.Minute)
	must(t, err)
	activity := readActivity(t, c)
	if usage, observed := activity.Links[idle]; activity.Links[used].Faulted == 0 || !observed || usage != (worlds.Usage{}) {
		t.Errorf("links %+v, want traffic blocked on %s and none on %s", activity.Links, used, idle)
	}
	if len(activity.Clocks)+len(activity.Disks) > 0 {
		t.Errorf("clocks and disks cannot be observed here, got %+v", activity)
	}
}

func TestDiskActivity(t *testing.T) {
	if err := World().Supports(t.Context(), cluster.DiskFault); err != nil {
		t.Skip(err)
	}
	c, _ := build(t, 1, func(place cluster.Place) cluster.Program {
		program := testProgram(place)
		program.Files = map[string][]byte{"store.conf": []byte("given")}
		program.DataDirs = []string{filepath.Join(place.Data, "db"), "/var/lib/store"}
		return program
	}, cluster.DiskFault)
	start(t, c)
	readActivity(t, c)
	restart(t, c, cluster.Unsynced) // which writes store.conf again
	_, err := request(c.Address("n1"), "disk write values abc", time.Minute)
	must(t, err)
	disk := readActivity(t, c).Disks["n1"]
	if disk.Writes == 0 || !maps.Equal(disk.Changed, map[string]int64{"values": 3}) || !slices.Equal(disk.Outside, []string{"/var/lib/store"}) {
		t.Errorf("got %+v", disk)
	}
}
