package view

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
)

func TestOnlyLongWaitsAreCompressed(t *testing.T) {
	const s = time.Second
	for final, want := range map[time.Duration]int{13 * s: 0, 300 * s: 1} {
		run := &history.Run{Manifest: history.Manifest{Version: history.Version}, Events: []history.Event{
			{Time: 12 * s, Type: history.PhaseBegins, Phase: history.Settling}, {Time: final, Type: history.PhaseBegins, Phase: history.Final},
		}}
		for at := time.Duration(0); at <= final; at += s {
			run.History.Operations = append(run.History.Operations, history.Operation{Invoke: at, Complete: at + s/10})
		}
		got := waits(run, final+s/10)
		if len(got) != want || want > 0 && (got[0].From > 13*s || got[0].To != final || got[0].Drawn > s) {
			t.Errorf("settling until %v: got %+v, want %d from 12 s on", final, got, want)
		}
	}
}

func TestLagPlotDrawsTheOldestMissingUpdate(t *testing.T) {
	const s = time.Second
	// The reads at 2 s and 4 s were of other keys than the one that stands still. Nothing was read from 5 s to 20 s.
	readings := []service.Reading{{At: s}, {At: 2 * s}, {At: 3 * s, Lag: 2 * s}, {At: 4 * s}, {At: 5 * s, Lag: 4 * s}, {At: 20 * s}}
	lines := LagPlot("", service.Lags{{Node: "n1", Readings: readings}}).Lines
	if len(lines) != 2 || len(lines[0].Points) != 5 || lines[1].Name != "" {
		t.Fatalf("got %+v, want one line with a gap", lines)
	}
	for i, point := range lines[0].Points {
		if want := PlotBottom - PlotHeight*float64(i)/4; point.Y != want {
			t.Errorf("point %d is at %g, want %g", i, point.Y, want)
		}
	}
}
