package postgres

import (
	"database/sql"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/dockertest"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
)

func TestMain(m *testing.M) {
	docker.Main()
	os.Exit(m.Run())
}

func TestParseOptions(t *testing.T) {
	for text, want := range map[string]Options{
		"": {},
		"isolation=read-committed,reads=primary,synchronous=no": {},
		"isolation=serializable,reads=standby,synchronous=yes":  {isolation: sql.LevelSerializable, standbyReads: true, synchronous: true},
		"failover=patroni": {Patroni: true},
		"isolation=repeatable-read,image=elsewhere/postgres:17.4": {isolation: sql.LevelRepeatableRead, image: "elsewhere/postgres:17.4"},
	} {
		got, err := ParseOptions(text)
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(Options{})); diff != "" || err != nil {
			t.Errorf("%q: %v %s", text, err, diff)
		}
	}
	if _, err := ParseOptions("isolation=snapshot"); err == nil {
		t.Error("there is no such level")
	}
}

// A primary and a standby answer what they should.
func TestServers(t *testing.T) {
	testtier.Nightly(t, "runs PostgreSQL")
	target := Target(Options{isolation: sql.LevelSerializable, synchronous: true, standbyReads: true})
	c := nodetest.StartIn(t, dockertest.Containers(t, image), target, 2)
	c.Conforms(target)
	// Servers are another user's, and are paused before their data are copied, whatever the faults.
	if err := c.Pause(t.Context(), first); err != nil {
		t.Error(err)
	}
}

// With Patroni, clients of a standby find the primary.
func TestPatroni(t *testing.T) {
	testtier.Nightly(t, "runs PostgreSQL")
	target := Target(Options{Patroni: true})
	nodetest.StartIn(t, dockertest.Containers(t, patroniImage), target, 2).Conforms(target)
}

// Snapshots allow write skew, and no more.
func TestRepeatableRead(t *testing.T) {
	testtier.Nightly(t, "runs PostgreSQL")
	dockertest.Admits(t, image, Target(Options{isolation: sql.LevelRepeatableRead}), "write-skew", anomaly.G2Item)
}

func TestSerializable(t *testing.T) {
	testtier.Nightly(t, "runs PostgreSQL")
	dockertest.Admits(t, image, Target(Options{isolation: sql.LevelSerializable}), "write-skew", "")
}
