package docker

import (
	"crypto/rand"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

// An old image goes, unless a cluster that is being built may have found it already.
func TestPrune(t *testing.T) {
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	label := "io.rashomon.test." + rand.Text()
	image := imageOf(t, e, "LABEL "+label+"=\n")
	t.Setenv("XDG_CACHE_HOME", t.TempDir()) // for a lock of the test's own
	prune := func() (there bool) {
		t.Helper()
		must(t, e.prune(t.Context(), label, 0))
		_, err := e.api.ImageInspect(t.Context(), image)
		return err == nil
	}
	release := holdImages()
	if !prune() {
		t.Error("an image that is about to be needed was removed")
	}
	release()
	eventually.Holds(t, "an image that nobody needs goes", func() bool { return !prune() }) // once it is some time old
}

// A new helper image replaces the earlier ones of the same program, however young, and no others.
func TestPruneHelpers(t *testing.T) {
	e := engineOf(t)
	main := "example.com/" + rand.Text()
	replaced, other := imageOf(t, e, "LABEL "+imageLabel+"="+main+"\n"), imageOf(t, e, "LABEL "+imageLabel+"="+main+"/other\n")
	t.Setenv("XDG_CACHE_HOME", t.TempDir()) // for a lock of the test's own
	eventually.Holds(t, "the replaced image goes", func() bool {
		must(t, e.pruneReplaced(t.Context(), []string{main}))
		_, err := e.api.ImageInspect(t.Context(), replaced)
		return err != nil
	})
	_, err := e.api.ImageInspect(t.Context(), other)
	must(t, err)
}
