package unseen

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A store that renames its log without syncing the directory is safe on ext4, because the next sync of the log commits the name.
func TestAFailureThatExt4Prevents(t *testing.T) {
	testtier.Nightly(t, "builds a store, and hunts it three times")
	const declaration = "claims: {survives: power loss on ext4}"
	file, _ := bugsOf(t, "raft")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	compactsOften := strings.NewReplacer("go: .", "go: "+strconv.Quote(filepath.Dir(file)), "args: [", "args: [-snapshot-entries, '16', ").Replace(string(text))
	for _, test := range []struct {
		bug, claims, verdict string
		advises              bool
	}{
		{"wal-no-dir-sync", "", "FAIL: ", true},
		{"wal-no-dir-sync", declaration, "PASS: ", false},
		{"none", "claims: {posix: true}", "PASS: ", false},
	} {
		edited := filepath.Join(t.TempDir(), "store.yaml")
		if err := os.WriteFile(edited, []byte(compactsOften+test.claims), 0o600); err != nil {
			t.Fatal(err)
		}
		output, _ := execute(t, command(t), "hunt", edited+":bug="+test.bug, "--nemesis=powerloss", "--nodes=3", "--rate=60", "--seed=1", "--seeds=16", "--shrink=0")
		if !strings.Contains(output, test.verdict) || strings.Contains(strings.Join(strings.Fields(output), " "), declaration) != test.advises {
			t.Errorf("%s with %q:\n%s", test.bug, test.claims, output)
		}
	}
}
