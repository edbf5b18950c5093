package mariadb

import (
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/dockertest"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
)

// Settings that the claims rely on do not depend on the defaults of the server's version.
func TestServerFlags(t *testing.T) {
	place := cluster.Place{Node: primary, Listen: "127.0.0.1:3306"}
	for options, flag := range map[Options]string{
		{}:               "--loose-innodb-snapshot-isolation=OFF",
		{snapshot: true}: "--innodb-snapshot-isolation=ON",
	} {
		if args := options.program(place).Args; !slices.Contains(args, flag) || !slices.Contains(args, "--sync-binlog=1") {
			t.Errorf("%+v: %q lacks %s or --sync-binlog=1", options, args[3:], flag)
		}
	}
}

func TestPrepareNoticesBrokenReplication(t *testing.T) {
	testtier.Nightly(t, "runs MariaDB")
	target := Target(Options{})
	c := nodetest.StartIn(t, dockertest.Containers(t, image), target, 2)
	execute := func(node cluster.Node, statement string) {
		t.Helper()
		db, err := connect(c, c.Address(node))
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		if _, err := db.ExecContext(t.Context(), statement); err != nil {
			t.Fatal(err)
		}
	}
	wantError := func(want string) {
		t.Helper()
		if err := target.Prepare(t.Context(), c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	execute("n2", "INSERT INTO registers VALUES ('conflict', 1)")
	execute(primary, "INSERT INTO registers VALUES ('conflict', 1)")
	wantError("Duplicate entry")
	execute("n2", "STOP SLAVE")
	execute("n2", "RESET SLAVE ALL")
	wantError("not configured as a replica")
}
