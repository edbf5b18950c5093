package browsertest

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/testtier/chromium"
	"github.com/rashomon-io/rashomon/reports/internal/fixture"
)

// legibleWitness returns the texts of the first witness that are rendered whole, without scrolling inside the diagram.
const legibleWitness = `(() => {
	const card = document.querySelector(".violation[open]"), frame = card.querySelector(".diagram").getBoundingClientRect()
	const inFrame = e => {
		const box = e.getBoundingClientRect()
		return box.top >= frame.top && box.bottom <= frame.bottom && box.left >= frame.left && box.right <= frame.right
	}
	const bars = [...card.querySelectorAll(".bar.witness")]
	if (bars.some(bar => bar.getBoundingClientRect().bottom > frame.bottom)) return ["a row is cut off"]
	const labels = bars.flatMap(bar => [...bar.querySelectorAll("text")]).filter(inFrame)
	return [...labels, ...card.querySelectorAll(".steps code")].filter(e => e.checkVisibility()).map(e => e.textContent)
})()`

func TestNoWitnessIsClipped(t *testing.T) {
	tall := make([]history.Operation, 8) // A longer witness is drawn without its first operations.
	for i := range tall {
		at := time.Duration(i+1) * time.Second
		tall[i] = history.Operation{Process: i, Node: "n1", Kind: history.Write, Key: "k1", Input: history.Ints(int64(i)), Invoke: at, Complete: at + time.Millisecond, Outcome: history.OK}
	}
	crowded := fixture.StaleRaft().Result.Violations[0].Witness
	for i := range crowded {
		crowded[i].Process, crowded[i].Key = 1, strings.Repeat("long-key/", 4)
	}
	for name, witness := range map[string][]history.Operation{"many clients": tall, "long labels in one lane": crowded} {
		e := fixture.StaleRaft()
		e.Result.Violations[0].Witness = witness
		browser, _ := browse(t, writePage(t, e))
		for _, width := range []int64{1600, 1024, 700, 390} {
			act(t, browser, chromedp.EmulateViewport(width, 800))
			legible := strings.Join(chromium.Evaluate[[]string](t, browser, legibleWitness), "\n")
			for _, o := range witness {
				if call := summary.Call(o, nil); !strings.Contains(legible, call) {
					t.Errorf("%s, %d pixels: %s cannot be read; the page shows\n%s", name, width, call, legible)
				}
			}
		}
	}
}
