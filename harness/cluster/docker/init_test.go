package docker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// The command runs in the server's container, as the image's user, who can change the files.
func TestInit(t *testing.T) {
	testtier.Nightly(t, "builds an image")
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	t.Cleanup(e.close)
	image := imageOf(t, e, "COPY --chown=7:8 Dockerfile /var/lib/store/initial\nVOLUME /var/lib/store\nUSER 7:8\n")
	spec := func(status string, faults ...cluster.Fault) cluster.Spec {
		return cluster.Spec{Nodes: cluster.Names(2), Faults: faults, Program: func(place cluster.Place) cluster.Program {
			program := echo(place)
			program.Path, program.Container.Image = theirs, image
			program.Init = cluster.Init{Args: []string{"job", "/var/lib/store/initial", status}, Files: map[string][]byte{"sub/state": []byte("0")}}
			return program
		}}
	}
	for _, faults := range [][]cluster.Fault{nil, {cluster.DiskFault, cluster.ClockFault}} {
		c := started(t, spec("0", faults...))
		restart := func(harms ...cluster.Harm) {
			must(t, c.Kill(t.Context(), "n1"))
			for _, harm := range harms {
				must(t, c.HarmDisk(t.Context(), "n1", harm))
			}
			must(t, c.Start(t.Context(), "n1"))
			awaitServing(t, c, "n1")
		}
		if c.nodes["n1"].onDisk() {
			restart(cluster.Unsynced)
		}
		expect(t, c, "n1", "cat /var/lib/store/initial", "done")
		expect(t, c, "n1", "cat /data/sub/state", "0")
		for _, name := range []string{"/var/lib/store/initial", "/data/sub/state", "/data/sub/new"} {
			expect(t, c, "n1", "write "+name+" changed", "<nil>")
			restart()
			expect(t, c, "n1", "cat "+name, "changed")
		}
		must(t, c.Close())
	}
	if err := built(t, spec("3")).Start(t.Context(), "n1"); !strings.Contains(fmt.Sprint(err), "its init command exited with status 3") {
		t.Errorf("got %v", err)
	}
}
