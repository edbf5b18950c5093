package sim

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestTracedAIOIsDurableOnlyAfterASync(t *testing.T) {
	const durable = "found rwf-dsync sendfile-dsync o-dsync sync-after"
	test := traced(compile(t, "testdata/aiostore.c"))
	test.act = restart(cluster.Unharmed)
	test.run(t).wantLog(t, "found.", durable+" copy-unsynced unsynced sync-during not-awaited.")

	test.act = restart(cluster.Unsynced)
	test.run(t).wantLog(t, "found.", durable+".")
}
