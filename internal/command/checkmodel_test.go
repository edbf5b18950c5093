package command

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
)

func TestRunOfATestsModelNamesTheTest(t *testing.T) {
	run := &history.Run{Dir: "/runs/1", Manifest: history.Manifest{Workload: "model", Test: "TestQueue", TestFlags: []string{"-rashomon.seed=1", "-own"}}}
	if !(Command{}).needsTestsModel(run) {
		t.Error("the command would check the run itself")
	}
	got := typedmodel.CheckCommand(run)
	if !strings.Contains(got, "^TestQueue$") || !strings.HasSuffix(got, "-rashomon.check=/runs/1 -own") {
		t.Errorf("the command is %s", got)
	}
}
