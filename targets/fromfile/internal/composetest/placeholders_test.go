package compose_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/targets/fromfile"
)

func TestProposalRunsOnlyOnceItIsEdited(t *testing.T) {
	for _, services := range []string{
		"shop: {image: shop, ports: [80], depends_on: [db]}, db: {image: postgres}",
		"db: {image: postgres, environment: [POSTGRES_PASSWORD=$STORE_SECRET]}",
	} {
		dir := composeDir(t, "services: {"+services+"}", ".env", "STORE_SECRET=hidden")
		text, _, err := fromfile.Propose(filepath.Join(dir, "compose.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		load := func(text string) error {
			path := filepath.Join(dir, "store.yaml")
			if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
				t.Fatal(err)
			}
			_, err := fromfile.Target(path)
			return err
		}
		if err := load(string(text)); err == nil || !strings.Contains(err.Error(), "edit each <REPLACE>") {
			t.Errorf("%s: unedited: got %v", services, err)
		}
		// Neither a comment nor the marker of earlier releases counts.
		if err := load(strings.ReplaceAll(string(text), "<REPLACE>", "REPLACE") + "# <REPLACE>\n"); err != nil {
			t.Errorf("%s: edited: %v", services, err)
		}
	}
}
