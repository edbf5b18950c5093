package hunting

import (
	"context"
	"fmt"
	"testing"

	"github.com/rashomon-io/rashomon/internal/base/github"
	"github.com/rashomon-io/rashomon/internal/hunting/systemtest"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/worker/gotest"
)

// forTest returns a summary in the words and with the detail that the test needs.
func (c *checkCall) forTest(s summary.Summary) summary.Summary {
	s.Verbose = testing.Verbose()
	return systemtest.InGo(s, c.ofSystem())
}

// announce prints the verdict and the witness of a failure, and returns what it has printed.
func (c *checkCall) announce(s summary.Summary) string {
	c.t.Helper()
	s = c.forTest(s)
	if _, buffered := c.t.(*testing.T); buffered && !testing.Verbose() { // It would print nothing until the test has ended.
		s.Reason += " (" + c.t.Name() + ")"
		fmt.Println(s.HeadForTest())
		c.t.Fail()
	} else {
		c.t.Error(s.HeadForTest())
	}
	return s.HeadForTest()
}

// print logs what has not been announced of a summary, and fails the test unless it is a pass.
func (c *checkCall) print(ctx context.Context, brief summary.Summary) {
	c.t.Helper()
	brief = c.forTest(brief)
	gotest.PrintIfInterrupted(ctx, c.t, brief.String())
	level := github.Error
	if brief.Verdict == summary.Pass {
		level = ""
		c.t.Logf("%s", brief.ForTest())
	} else {
		c.t.Error(brief.ForTest())
	}
	brief.Announced, brief.Verbose = "", false
	gotest.ShowInActions(c.t, level, brief.Verdict, brief.String())
}
