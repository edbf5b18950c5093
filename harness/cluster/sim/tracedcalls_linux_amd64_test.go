package sim

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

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

func TestTracedDeviationsAreRecorded(t *testing.T) {
	test, dir := traced(compile(t, "testdata/deviating.c")), t.TempDir()
	test.act = func(_ context.Context, s *simulation) error { return s.Deviations().Write(dir, time.Now()) }
	test.run(t).want(t, "0 0 -1 -1")

	type deviation struct{ Kind, What string }
	var got struct{ Deviations []deviation }
	text, err := os.ReadFile(filepath.Join(dir, "deviations.json"))
	must(t, err)
	must(t, json.Unmarshal(text, &got))
	want := []deviation{
		{"imitated", "the socket option IP_RECVTTL"},
		{"imitated", "the socket option SO_RCVLOWAT"}, {"imitated", "the limit RLIMIT_FSIZE"},
		{"refused", "the fcntl command 1024"}, {"refused", "to send with MSG_FASTOPEN"},
	}
	if !slices.Equal(got.Deviations, want) {
		t.Errorf("got %q, want %q", got.Deviations, want)
	}
}
