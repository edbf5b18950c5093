package command

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/examine"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/workloads"
)

// A mapStore has revisions, deletes, compaction and watches of a key, and may have one defect.
type mapStore struct {
	defect  string
	entries map[string]kv.Entry
	changes []kv.Entry
	watched kv.Query
}

func (s *mapStore) revision() int64 { return int64(len(s.changes)) }

func (s *mapStore) GetKey(_ context.Context, key string) (kv.Result, error) {
	result := kv.Result{Revision: s.revision()}
	if e, ok := s.entries[key]; ok {
		result.Entries = []kv.Entry{e}
	}
	return result, nil
}

func (s *mapStore) PutKey(_ context.Context, key string, value int64) (int64, error) {
	s.entries[key] = kv.Entry{Key: key, Value: value, Revision: s.revision() + 1}
	s.changes = append(s.changes, s.entries[key])
	return s.revision(), nil
}

func (s *mapStore) DeleteKey(_ context.Context, key string) (kv.Result, error) {
	if s.defect == "del fails" {
		return kv.Result{}, errors.New("unknown command")
	}
	if _, ok := s.entries[key]; !ok {
		return kv.Result{Revision: s.revision()}, nil
	}
	if s.defect != "del keeps" {
		delete(s.entries, key)
	}
	s.changes = append(s.changes, kv.Entry{Key: key, Revision: s.revision() + 1, Deleted: true})
	return kv.Result{Revision: s.revision(), Count: 1}, nil
}

func (s *mapStore) CompactHistory(context.Context, int64) error {
	if s.defect == "compact fails" {
		return errors.New("unknown command")
	}
	return nil
}

func (s *mapStore) WatchKeys(_ context.Context, q kv.Query) (kv.Stream, int64, error) {
	if q.Prefix {
		return nil, 0, errors.ErrUnsupported
	}
	s.watched = kv.Query{Key: q.Key, Revision: cmp.Or(q.Revision, s.revision()+1)}
	return s, s.revision(), nil
}

func (s *mapStore) Next(ctx context.Context) (kv.Batch, error) {
	for _, e := range s.changes {
		if e.Key == s.watched.Key && e.Revision >= s.watched.Revision && s.defect != "silent watch" {
			s.watched.Revision = e.Revision + 1
			return kv.Batch{Events: []kv.Entry{e}}, nil
		}
	}
	<-ctx.Done()
	return kv.Batch{}, ctx.Err()
}

func (*mapStore) Close() error { return nil }

func TestExaminationRunsOptionalOperations(t *testing.T) {
	for defect, want := range map[string]string{
		"":              "",
		"del fails":     "kv: del failed on n1: unknown command",
		"del keeps":     "kv: unexpected violation",
		"compact fails": "kv: compact failed on n1",
		"silent watch":  "watch: watch-events failed on n1: the watch did not deliver put(a0, 11)",
	} {
		t.Run(defect, func(t *testing.T) {
			store, target := &mapStore{defect: defect, entries: map[string]kv.Entry{}}, lww.Target()
			target.Claim = history.Claim{}
			target.Open = func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) { return store, nil }
			trial := harness.Trial{Target: target, World: sim.World(), Nodes: 1, Seed: 1, Dir: t.TempDir()}
			found, err := examine.Target(t.Context(), trial, []harness.Sampler{&workloads.KV{}, &workloads.Watch{}})
			if err != nil {
				t.Fatal(err)
			}
			lacks := strings.Join(append(takeLacks(&found.Looks[0]), takeLacks(&found.Looks[1])...), "\n")
			for _, lack := range []string{"kv: range (", "kv: kv-txn (", "watch: watch(a*) ("} {
				if !strings.Contains(lacks, lack) {
					t.Errorf("%s: %q is missing from\n%s", defect, lack, lacks)
				}
			}
			if got := strings.Join(append(failures(found.Looks[0]), failures(found.Looks[1])...), "\n"); !strings.Contains(got, want) || (got == "") != (want == "") {
				t.Errorf("%s: got %q, want %q", defect, got, want)
			}
		})
	}
}

func TestOnlyTheSecondCreateMayBeRefused(t *testing.T) {
	for _, c := range []struct {
		first, second history.Outcome
		want          string
	}{
		{history.OK, history.Fail, ""},
		{history.Fail, history.Fail, "create-if-absent failed on n1"},
		{history.OK, history.Info, "create-if-absent failed on n1"},
	} {
		look := examine.Look{Workload: "register", Restart: 3, Operations: []history.Operation{
			{Kind: history.Read, Node: "n1", Outcome: history.OK},
			{Kind: history.CreateIfAbsent, Node: "n1", Outcome: c.first},
			{Kind: history.CreateIfAbsent, Node: "n1", Outcome: c.second},
		}}
		takeLacks(&look)
		if got := strings.Join(failures(look), "\n"); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s, then %s: got %q, want %q", c.first, c.second, got, c.want)
		}
	}
}
