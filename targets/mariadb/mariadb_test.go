package mariadb

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/dockertest"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestMain(m *testing.M) {
	docker.Main()
	os.Exit(m.Run())
}

func TestParseOptions(t *testing.T) {
	for text, want := range map[string]Options{
		"": {},
		"isolation=repeatable-read,innodb_snapshot_isolation=off,reads=primary": {},
		"isolation=serializable,reads=replica,image=mysql:8":                    {isolation: sql.LevelSerializable, replicaReads: true, image: "mysql:8"},
		"innodb_snapshot_isolation=on":                                          {snapshot: true},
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

// Servers answer what they should, and a replica learns of it.
func TestReplicas(t *testing.T) {
	testtier.Nightly(t, "runs MariaDB")
	target := Target(Options{replicaReads: true})
	c := nodetest.StartIn(t, dockertest.Containers(t, image), target, 2)
	c.Conforms(Target(Options{}))
	learns(t, c, target)
}

// Every server of Galera takes writes, and the others learn of them.
func TestGalera(t *testing.T) {
	testtier.Nightly(t, "runs MariaDB")
	target := Target(Options{galera: true})
	c := nodetest.StartIn(t, dockertest.Containers(t, image), target, 3)
	learns(t, c, target)
	for _, node := range c.Nodes() {
		db, err := connect(c, c.Address(node))
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		var options string
		c.Eventually(func(ctx context.Context) error {
			return db.QueryRowContext(ctx, "SELECT @@wsrep_provider_options").Scan(&options)
		})
		for option := range strings.SplitSeq(shortTimeouts, ";") {
			if !strings.Contains(strings.ReplaceAll(options, " ", ""), option) {
				t.Errorf("%s lacks the option %s", node, option)
			}
		}
	}
}

// learns has each node's client write, and that of the last one read it.
func learns(t *testing.T, c *nodetest.Cluster, target harness.Target) {
	t.Helper()
	var last workloads.RegisterClient
	for _, node := range c.Nodes() {
		opened, err := target.Open(t.Context(), c, node)
		if err != nil {
			t.Fatal(err)
		}
		defer opened.Close()
		last = opened.(workloads.RegisterClient)
		c.Eventually(func(ctx context.Context) error { return last.Write(ctx, "of "+node, 1) })
	}
	for _, node := range c.Nodes() {
		c.Eventually(func(ctx context.Context) error {
			value, found, err := last.Read(ctx, "of "+node)
			if err == nil && (!found || value != 1) {
				err = fmt.Errorf("%s wrote 1; there is %d, found: %t", node, value, found)
			}
			return err
		})
	}
}

func TestLostUpdate(t *testing.T) {
	testtier.Nightly(t, "runs MariaDB")
	dockertest.Admits(t, image, Target(Options{}), "txn-lock", anomaly.LostUpdate)
}
