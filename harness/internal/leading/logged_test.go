package leading

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

func TestLoggedLeader(t *testing.T) {
	type step struct{ node, output, want string }
	for pattern, steps := range map[string][]step{
		`leads term (\d+)`: {
			{"n1", "starting\n", ""},
			{"n2", strings.Repeat("a long log\n", 20_000) + "leads term 2\n", "n2"},
			{"n3", "leads term 1\n", "n2"},
			{"n1", "leads term 1", "n2"},
			{"n1", "0\n", "n1"},
		},
		`leads (?P<shard>\w+) in term (\d+)`: {
			{"n1", "leads a in term 7\nleads b in term 1\n", "n1a n1b"},
			{"n2", "leads b in term 2\nleads a in term 6\n", "n1a n2b"},
		},
		`leads`: {
			{"n3", "leads\n", "n3"},
			{"n1", "leads\n", "n1"},
			{"n3", "follows\n", "n1"},
		},
	} {
		dir := t.TempDir()
		logged := loggedLeader{elected: regexp.MustCompile(pattern), nodes: func() []cluster.Node { return cluster.Names(3) }, logs: logwatch.In(dir).NewReader()}
		t.Cleanup(logged.close)
		written := map[string]string{}
		for i, s := range steps {
			written[s.node] += s.output
			path := filepath.Join(dir, history.LogsDir, s.node, "stderr.log")
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(written[s.node]), 0o644); err != nil {
				t.Fatal(err)
			}
			claims, err := logged.leaders()
			var nodes []string
			for _, claim := range claims {
				nodes = append(nodes, claim.Node+claim.Shard)
			}
			if got := strings.Join(nodes, " "); got != s.want || (err != nil) != (s.want == "") {
				t.Errorf("%s, step %d: got %q, %v; want %q", pattern, i, got, err, s.want)
			}
		}
	}
}
