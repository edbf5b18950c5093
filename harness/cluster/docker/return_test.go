package docker

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/power/powertest"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestChangeAddress(t *testing.T) {
	testtier.Nightly(t, "reconnects containers")
	powertest.RunMove(t, built(t, powertest.MoveSpec(t)))
}

// After a wipe, a node has the files of its image and its Init again, and no others.
func TestWipe(t *testing.T) {
	testtier.Nightly(t, "builds images")
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	t.Cleanup(e.close)
	for _, dir := range []string{"/data", "/store"} {
		image := imageOf(t, e, "COPY --chown=7:8 Dockerfile "+dir+"/initial\nCOPY --chown=7:8 Dockerfile /layer/initial\nVOLUME "+dir+"\nUSER 7:8\n")
		c := started(t, cluster.Spec{Nodes: cluster.Names(1), Faults: []cluster.Fault{cluster.DiskFault}, Program: func(place cluster.Place) cluster.Program {
			program := echo(place)
			program.Path, program.Container.Image = theirs, image
			program.Init = cluster.Init{Args: []string{"job", dir + "/formatted", "0"}, Files: map[string][]byte{"state": []byte("0")}}
			return program
		}})
		first := map[string]string{}
		for _, name := range []string{dir + "/initial", dir + "/formatted", dir + "/new", "/data/state", "/layer/initial"} {
			first[name], err = request(c.Address("n1"), "cat "+name, engineTimeout)
			must(t, err)
			expect(t, c, "n1", "write "+name+" changed", "<nil>")
		}
		must(t, c.Kill(t.Context(), "n1"))
		must(t, c.HarmDisk(t.Context(), "n1", cluster.Wiped))
		must(t, c.Start(t.Context(), "n1"))
		awaitServing(t, c, "n1")
		for name, want := range first {
			expect(t, c, "n1", "cat "+name, want)
			expect(t, c, "n1", "write "+name+" changed", "<nil>")
		}
	}
}
