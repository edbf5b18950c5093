package testtier

import (
	"os"
	"path/filepath"
	"testing"
)

// A recorder records how a mark ends a test.
type recorder struct {
	testing.TB
	outcome string
}

func (r *recorder) Name() string          { return "TestTrial/raft_(5_nodes)" }
func (r *recorder) Skip(...any)           { r.outcome = "skip" }
func (r *recorder) Skipf(string, ...any)  { r.outcome = "skip" }
func (r *recorder) Fatalf(string, ...any) { r.outcome = "fail" }

func TestMarks(t *testing.T) {
	missing := func(t testing.TB, why string) { Missing(t, why) }
	const pattern = `^TestTrial$/^raft_\(5_nodes\)$`
	for _, test := range []struct {
		name           string
		mark           func(testing.TB, string)
		env            map[string]string
		outcome, stage string
	}{
		{"full in the fast tier", Full, nil, "skip", "full"},
		{"full", Full, map[string]string{Variable: "1", realTimeVariable: "0"}, "", ""},
		{"full in the nightly tier", Full, map[string]string{NightlyVariable: "1"}, "", ""},
		{"real time", RealTime, map[string]string{Variable: "1"}, "", ""},
		{"real time beside compilers", RealTime, map[string]string{Variable: "1", realTimeVariable: "0"}, "skip", "real-time"},
		{"nightly in the full tier", Nightly, map[string]string{Variable: "1"}, "skip", ""},
		{"nightly", Nightly, map[string]string{NightlyVariable: "1"}, "", ""},
		{"missing", missing, nil, "skip", ""},
		{"missing in CI", missing, map[string]string{requireVariable: "1"}, "fail", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			for _, name := range []string{Variable, NightlyVariable, realTimeVariable, requireVariable} {
				t.Setenv(name, test.env[name])
			}
			list, want := filepath.Join(t.TempDir(), "skipped"), ""
			t.Setenv(skippedVariable, list)
			if test.stage != "" {
				want = test.stage + "\t" + packageDir + "\t" + pattern + "\n"
			}
			r := &recorder{TB: t}
			test.mark(r, "a reason")
			if listed, _ := os.ReadFile(list); r.outcome != test.outcome || string(listed) != want {
				t.Errorf("got %q and the list %q, want %q and %q", r.outcome, listed, test.outcome, want)
			}
		})
	}
}
