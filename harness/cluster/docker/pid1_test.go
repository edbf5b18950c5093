package docker

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestEntryPointThatMustBePID1(t *testing.T) {
	testtier.Nightly(t, "tests a further way to describe a container")
	statuses := make(chan string, 2)
	c := started(t, cluster.Spec{Nodes: cluster.Names(1), Program: echo, Exited: func(_ cluster.Node, status string) { statuses <- status }})
	_, _ = request(c.Address("n1"), "exit 100 s6-overlay-suexec: fatal: can only run as pid 1", time.Minute) // It exits without an answer.
	if status := <-statuses; !strings.Contains(status, "replace the image's entry point") {
		t.Errorf("the status %q does not say what to do", status)
	}
}
