package rashomontest_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// An object is a value and its ETag. ETags are random, so those of one run are useless in another.
type object struct{ value, etag string }

// objects is a store with conditional puts.
type objects struct {
	acceptsStale bool // the planted bug: the previous ETag matches too

	mu       sync.Mutex
	current  map[string]object
	previous map[string]string
}

func newObjects(acceptsStale bool) *objects {
	return &objects{acceptsStale: acceptsStale, current: map[string]object{}, previous: map[string]string{}}
}

// apply gets an object if the value is empty. Otherwise it puts the value, if the ETag matches.
func (s *objects) apply(key, value, ifMatch string) objectOutput {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.current[key]
	if value == "" {
		return objectOutput{object: old}
	}
	stale := s.acceptsStale && ifMatch != "" && ifMatch == s.previous[key]
	if ifMatch != old.etag && !stale {
		return objectOutput{refused: true}
	}
	s.current[key], s.previous[key] = object{value, fmt.Sprint(rand.Uint64())}, old.etag
	return objectOutput{object: s.current[key]}
}

func (s *objects) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	output := s.apply(r.URL.Path, r.FormValue("value"), r.FormValue("if-match"))
	if output.refused {
		w.WriteHeader(http.StatusPreconditionFailed)
	}
	_, _ = io.WriteString(w, output.value+" "+output.etag)
}

type (
	// An objectInput is a getObject or a putObject.
	objectInput any
	getObject   struct{}
	putObject   struct {
		value string
		base  object // the reply on which it relies
	}
	objectOutput struct {
		object
		refused, unknown bool
	}
)

// An objectSession has the last reply for each key. Without one, it can only get.
type objectSession map[string]object

func (s objectSession) Input(d rashomontest.Draw) objectInput {
	if base, known := s[d.Key]; known && d.IntN(4) > 0 {
		return putObject{fmt.Sprint(d.Unique), base}
	}
	return getObject{}
}

func (s objectSession) Observe(key string, _ objectInput, output objectOutput) {
	if output.refused {
		delete(s, key)
	} else {
		s[key] = output.object
	}
}

// objectModel relies on the ETag of a put being the one that came with its base value.
func objectModel[C any](run func(ctx context.Context, client C, key, value, ifMatch string) (objectOutput, error)) rashomontest.Model {
	return rashomontest.Porcupine[C, objectInput, objectOutput]{
		Model: porcupine.Model{
			Init: func() any { return "" },
			Step: func(state, input, output any) (bool, any) {
				out := output.(objectOutput)
				put, isPut := input.(putObject)
				switch {
				case !isPut:
					return out.unknown || out.value == state, state
				case put.base.value == state:
					return !out.refused, put.value
				}
				return out.unknown || out.refused, state
			},
		},
		NewSession: func() rashomontest.Session[objectInput, objectOutput] { return objectSession{} },
		RunKey: func(ctx context.Context, client C, key string, input objectInput) (objectOutput, error) {
			put, _ := input.(putObject)
			return run(ctx, client, key, put.value, put.base.etag)
		},
		Unknown:  func(objectInput) objectOutput { return objectOutput{unknown: true} },
		ReadOnly: func(input objectInput) bool { return input == getObject{} },
	}
}

// An objectClient calls its store directly, and loses some replies.
type objectClient struct {
	store    *objects
	requests *int // of all clients
	puts     *int // that were applied
}

func (objectClient) Close() error { return nil }

func objectWorkload(t *testing.T) harness.Workload {
	t.Helper()
	return trialWith(t, objectModel(func(_ context.Context, c objectClient, key, value, ifMatch string) (objectOutput, error) {
		output := c.store.apply(key, value, ifMatch)
		if value != "" && !output.refused {
			*c.puts++
		}
		if *c.requests++; *c.requests%11 == 0 {
			return objectOutput{}, errors.New("the reply was lost")
		}
		return output, nil
	}), nil).Workload
}

// playSessions lets three workers take turns, with a new client for each operation. It counts the applied puts.
func playSessions(t *testing.T, workload harness.Workload, store *objects, turns int) (run *history.Run, puts int) {
	t.Helper()
	const count = 3
	var workers []harness.Worker
	for i := range count {
		workers = append(workers, harness.Worker{Index: i, Of: count, Rand: rand.New(rand.NewPCG(1, uint64(i)))})
	}
	run = &history.Run{Manifest: history.Manifest{Concurrency: count}}
	generators, previous, requests := workload.Generators(workers), make([]*history.Operation, count), 0
	for i := range turns {
		worker := i % count
		o, more := generators[worker].Next(&harness.Turn{Previous: previous[worker]})
		invoke, err := workload.Bind(objectClient{store, &requests, &puts})
		if err != nil || !more {
			t.Fatalf("turn %d has no operation: %v", i, err)
		}
		o.Process, o.Invoke, o.Complete, o.Outcome = i, time.Duration(2*i+1), time.Duration(2*i+2), history.OK
		if o.Output, err = invoke(t.Context(), o); err != nil {
			o.Outcome = history.Info
		}
		run.History.Operations, previous[worker] = append(run.History.Operations, o), &o
	}
	return run, puts
}

func TestSessions(t *testing.T) {
	for acceptsStale, want := range map[bool]checker.Verdict{false: checker.Valid, true: checker.Invalid} {
		workload := objectWorkload(t)
		run, puts := playSessions(t, workload, newObjects(acceptsStale), 300)
		if r := workload.Check(t.Context(), run, checker.Options{}); r.Verdict != want || puts < 50 {
			t.Errorf("got %s (%s) after %d puts, want %s", r.Verdict, r.Reason, puts, want)
		}
		// As with -rashomon.check, this workload has never seen a putObject, and so cannot decode one.
		if r := objectWorkload(t).Check(t.Context(), run, checker.Options{}); r.Verdict != want {
			t.Errorf("another workload finds the run %s (%s), want %s", r.Verdict, r.Reason, want)
		}
	}
}

func TestReplayedSessionsFollowTheNewReplies(t *testing.T) {
	recorded, _ := playSessions(t, objectWorkload(t), newObjects(true), 300)
	recorded.History.Operations = slices.Delete(recorded.History.Operations, 30, 120) // as shrinking does
	for acceptsStale, want := range map[bool]checker.Verdict{false: checker.Valid, true: checker.Invalid} {
		replay := harness.Again(objectWorkload(t), recorded)
		run, puts := playSessions(t, replay, newObjects(acceptsStale), len(recorded.History.Operations))
		if r := replay.Check(t.Context(), run, checker.Options{}); r.Verdict != want || puts < 30 {
			t.Errorf("got %s (%s) after %d puts, want %s", r.Verdict, r.Reason, puts, want)
		}
	}
}

func TestSessionExcludesInput(t *testing.T) {
	model, system := counter(), store
	model.NewSession = func() rashomontest.Session[request, *reply] { return nil }
	system.Model = model
	if _, err := system.Trial(); err == nil || !strings.Contains(err.Error(), "Input or else NewSession") {
		t.Errorf("got %v", err)
	}
}

func objectSystem(acceptsStale bool) rashomontest.System {
	return rashomontest.System{
		Dial: store.Dial, NoFailover: true, Nodes: 1, Faults: "pause", Duration: 3 * time.Second,
		Main: func(n rashomontest.Node) error { return http.ListenAndServe(n.Listen, newObjects(acceptsStale)) },
		Model: objectModel(func(ctx context.Context, c client, key, value, ifMatch string) (objectOutput, error) {
			status, body, err := c.do(ctx, http.MethodPost, key+"?value="+value+"&if-match="+ifMatch, "")
			if status == http.StatusPreconditionFailed {
				return objectOutput{refused: true}, nil
			}
			value, etag, _ := strings.Cut(body, " ")
			return objectOutput{object: object{value, etag}}, err
		}),
	}
}

func TestHuntPassesCorrectETags(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seed", "1")
	setFlag(t, "rashomon.seeds", "5")
	r := record(t)
	rashomontest.Hunt(r, objectSystem(false))
	wantMatches(t, r.failures.String(), "^$")
}

func TestHuntFindsStaleETag(t *testing.T) {
	testtier.Nightly(t, "is a second hunt with a model")
	setFlag(t, "rashomon.seed", "1")
	setFlag(t, "rashomon.seeds", "3")
	r, buggy := record(t), objectSystem(true)
	rashomontest.Hunt(r, buggy)
	if inWorker() { // of a later call
		rashomontest.Hunt(r, buggy)
		rashomontest.Hunt(r, objectSystem(false))
	}
	wantMatches(t, r.failures.String(), `(?s)FAIL: .*disorder.*saved in.*shrunk .* to 0 faults, \d operations`)

	handSavedTo(t, "", "@2")
	r.failures.Reset()
	rashomontest.Hunt(r, buggy)
	wantMatches(t, r.failures.String(), `still has a saved failure \(disorder`)

	handSavedTo(t, "@2", "@3")
	r.failures.Reset()
	rashomontest.Hunt(r, objectSystem(false))
	wantMatches(t, r.failures.String(), "^$")
}

// handSavedTo gives the saved failures of one call of Hunt to another.
func handSavedTo(t *testing.T, from, to string) {
	t.Helper()
	saved := filepath.Join("testdata", "rashomon", t.Name())
	if err := os.Rename(saved+from, saved+to); err != nil {
		t.Fatal(err)
	}
}
