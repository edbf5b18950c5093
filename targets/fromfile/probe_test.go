package fromfile

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

const probedStore = "name: store\nprogram: [stored]\nclient: [ask]\n"

func TestProbeAnswers(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"term": 7, "index": 18446744073709551615, "info": "role:master offset:42"}`))
	}))
	defer server.Close()
	c := three{web{address: server.Listener.Addr().String()}, new([]cluster.Node)}
	for _, test := range []struct {
		answers []string
		want    harness.NodeState
		err     string
	}{
		{answers: []string{"ok term={{.Reply.term}} leader=true", "ok applied={{.Reply.index}} hash=YQ== group=a"},
			want: harness.NodeState{Term: 7, Leader: true, Applied: 1<<64 - 1, Hash: "YQ==", Group: "a", HasTerm: true, HasLeader: true, HasApplied: true}},
		{answers: []string{`ok applied={{find "offset:([0-9]+)" .Reply.info}}`}, want: harness.NodeState{Applied: 42, HasApplied: true}},
		{answers: []string{"ok term=0"}, want: harness.NodeState{HasTerm: true}},
		{answers: []string{"ok hash={{.Reply.misspelled}}"}, err: `step 1: invalid word "hash="`},
		{answers: []string{"ok term=1", "ok applied=-1"}, err: `step 2: invalid word "applied=-1"`},
		{answers: []string{"ok index=3"}, err: `invalid word "index=3"`},
		{answers: []string{"ok term=1 term=2"}, err: "term is given twice"},
		{answers: []string{"ok applied=1", "ok hash=a"}, err: "must come from the same step"},
		{answers: []string{"fail starting"}, err: "starting"},
	} {
		text := probedStore + "probe:\n  steps:\n"
		for _, answer := range test.answers {
			text += "    - {http: GET /status, answer: '" + answer + "'}\n"
		}
		target, err := Target(write(t, text))
		if err != nil {
			t.Fatal(err)
		}
		got, err := target.Probe.Read(t.Context(), c, "n1")
		if test.err == "" && (err != nil || got != test.want) || test.err != "" && (err == nil || !strings.Contains(err.Error(), test.err)) {
			t.Errorf("%q: got %+v, %v; want %+v, %q", test.answers, got, err, test.want, test.err)
		}
	}
}

func TestProbeKeys(t *testing.T) {
	target, err := Target(write(t, probedStore+"probe: {steps: [{run: [state]}], interval: 2s, durable_term: true, max_lag: 3}\nlogs: {sometimes: {snapshot: 'restored \\d+', declared: null}}"))
	if err != nil {
		t.Fatal(err)
	}
	if p := target.Probe; p.Interval != 2*time.Second || !p.DurableTerm || p.MaxLag != 3 {
		t.Errorf("got %+v", p)
	}
	if pattern, declared := target.Sometimes["declared"]; !declared || pattern != nil || !target.Sometimes["snapshot"].MatchString("restored 12") {
		t.Errorf("got %v", target.Sometimes)
	}
	for text, want := range map[string]string{
		"probe: {max_lag: 1}":              `missing key "steps"`,
		"probe: {steps: [{answer: ok}]}":   "probe: step 1: a step needs",
		"logs: {sometimes: {broken: '('}}": "missing closing )",
	} {
		if _, err := Target(write(t, probedStore+text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
