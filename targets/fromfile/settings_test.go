package fromfile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestSettings(t *testing.T) {
	load := func(settings string) (harness.Target, error) {
		path := filepath.Join(t.TempDir(), "store.yaml")
		text := "name: x\nprogram: [server, '{{.Settings.batch}}']\nclient: [client]\nsettings: " + settings
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
		return Target(path)
	}
	target, err := load("{batch: [064, 1.0]}")
	if err != nil {
		t.Fatal(err)
	}
	if len(target.Settings) != 1 || !slices.Equal(target.Settings[0].Values, []string{"064", "1.0"}) {
		t.Errorf("the target has the settings %v", target.Settings)
	}
	for want, chosen := range map[string]map[string]string{"064": nil, "8": {"batch": "8"}} {
		if args := target.Program(cluster.Place{Node: "n1", Settings: chosen}).Args; !slices.Equal(args, []string{want}) {
			t.Errorf("with %v, the arguments are %q", chosen, args)
		}
	}
	for settings, want := range map[string]string{"{batch: []}": "has no values", "{batch: [1], a-b: [1]}": "invalid setting name", "{size: [1]}": "batch"} {
		if _, err := load(settings); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", settings, err, want)
		}
	}
}
