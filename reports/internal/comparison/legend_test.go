package comparison

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/analysis/counts"
)

func TestLossLegendExplainsTheFullestCell(t *testing.T) {
	row := func(proven, possible int, seconds float64) blockRow {
		return blockRow{Case: Case{Lossy: Share{Of: 1}, Lost: counts.Bounds{Certain: proven, Possible: possible}, LostSeconds: Mean{Mean: seconds}}}
	}
	for want, rows := range map[string][]blockRow{
		"": {row(0, 0, 0), row(58, 58, 0), {}},
		"46–47: 46 writes proven lost, and perhaps 47.":                                    {row(46, 47, 0), row(5, 5, 1)},
		"5 (36 ms): 5 writes proven lost, acknowledged within 36 ms.":                      {row(5, 5, 0.036)},
		"1–5 (36 ms): 1 write proven lost, and perhaps all 5 acknowledged in those 36 ms.": {row(46, 47, 0), row(1, 5, 0.036)},
	} {
		if got := lossLegend(rows); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLegendExplainsOnlyTheCellsThatAppear(t *testing.T) {
	const lowerBound = "s: the outage lasted until the fault ended."
	fixed, _ := script{family: "kill", readsFrom: forever, writesFrom: forever, noFailover: true}.try(t)
	wantText(t, compare(fixed), "no no – – ≥ 6.0 s ≥ 6.0 s", "–: no client tried.", lowerBound)

	elected, _ := scripts["consensus"].try(t)
	if text := screen(t, compare(elected)); strings.Contains(text, "no client tried") || strings.Contains(text, lowerBound) {
		t.Errorf("the legend explains cells that the table lacks: %s", text)
	}
}
