package browsertest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/chromium"
	"github.com/rashomon-io/rashomon/reports/internal/fixture"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// whole opens a page and waits until the whole run is drawn.
func whole(t testing.TB, e view.Entry) (browser context.Context, seen *chromium.Traffic) {
	t.Helper()
	path := writePage(t, e)
	browser, seen = browse(t, path)
	reached(t, browser, "whole run ready")
	return browser, seen
}

// reached returns how many milliseconds after it was opened the page had come to a mark.
func reached(t testing.TB, browser context.Context, mark string) float64 {
	t.Helper()
	return chromium.Evaluate[float64](t, browser, `new Promise(done => {
		const look = () => {
			const [mark] = performance.getEntriesByName("`+mark+`")
			if (mark) done(mark.startTime)
			else requestAnimationFrame(look)
		}
		look()
	})`)
}

func act(t testing.TB, browser context.Context, steps ...chromedp.Action[chromedp.Void]) {
	t.Helper()
	if err := chromedp.Do(browser, steps...); err != nil {
		t.Fatal(err)
	}
}

// shown is what the page says that it shows, once it has drawn that.
func shown(t testing.TB, browser context.Context) string {
	t.Helper()
	return chromium.Evaluate[string](t, browser, `new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => done(document.querySelector("#whole-run output").value))))`)
}

// pointedAt is what the page tells of the operations that a pointer meets on its way down at a moment.
func pointedAt(t testing.TB, browser context.Context, at time.Duration) string {
	t.Helper()
	return chromium.Evaluate[string](t, browser, fmt.Sprintf(`(() => {
		const canvas = document.querySelector("#whole-run canvas"), frame = canvas.getBoundingClientRect(), told = new Set()
		const [from, to] = document.querySelector("#whole-run output").value.match(/[\d.]+ s/g).map(parseFloat)
		const x = 110 + (%f - from) / (to - from) * (frame.width - 110)
		for (let y = 0; y < frame.height; y += 2) {
			canvas.dispatchEvent(new PointerEvent("pointermove", {clientX: frame.left + x, clientY: frame.top + y}))
			told.add(document.querySelector("#whole-run [role=status]").textContent)
		}
		return [...told].join("\n")
	})()`, at.Seconds()))
}

// written are the words of the next drawing, which a key on the canvas causes.
func written(t testing.TB, browser context.Context, key string) []string {
	t.Helper()
	return chromium.Evaluate[[]string](t, browser, fmt.Sprintf(`new Promise(done => {
		const words = [], write = CanvasRenderingContext2D.prototype.fillText
		CanvasRenderingContext2D.prototype.fillText = function(text, ...at) { words.push(text); write.call(this, text, ...at) }
		document.querySelector("#whole-run canvas").dispatchEvent(new KeyboardEvent("keydown", {key: %q}))
		requestAnimationFrame(() => requestAnimationFrame(() => {
			CanvasRenderingContext2D.prototype.fillText = write
			done(words)
		}))
	})`, key))
}

// A run without nodes, faults and phases is drawn. Lanes name the processes that are to be seen,
// and the keyboard goes from one operation to the next.
func TestBareRun(t *testing.T) {
	e := view.Entry{Run: &history.Run{History: history.History{Operations: []history.Operation{
		{Process: 1, Kind: history.Write, Key: "x", Input: history.Ints(7), Invoke: 1 * ms, Complete: 2 * ms, Outcome: history.Info, Error: "time-out"},
		{Process: 2, Kind: history.Write, Key: "x", Input: history.Ints(8), Invoke: 3 * ms, Complete: 4 * ms, Outcome: history.OK},
		{Process: 5, Kind: history.Read, Key: "x", Output: history.Ints(8), Invoke: 3 * ms, Complete: 10 * ms, Outcome: history.OK},
	}}}}
	browser, seen := whole(t, e)
	if got := shown(t, browser); got != "3 of 3 operations, 0.000000 s – 0.010000 s" {
		t.Errorf("shown: %q", got)
	}
	if words := written(t, browser, "0"); !slices.Contains(words, "p1 …") || !slices.Contains(words, "p5") {
		t.Errorf("of the whole run, the page writes %q", words)
	}
	if words := written(t, browser, "+"); !slices.Contains(words, "p2") { // from 2.5 ms on
		t.Errorf("of a part without p1, the page writes %q", words)
	}
	for _, step := range []struct{ key, want string }{
		{"ArrowDown", "p2: write(x, 8), ok, 0.003000 s – 0.004000 s (1 ms)"},
		{"ArrowDown", "p5: read(x) = 8, ok, 0.003000 s – 0.010000 s (7 ms)"},
		{"ArrowDown", "p5: read(x) = 8, ok, 0.003000 s – 0.010000 s (7 ms)"},
		{"ArrowUp", "p2: write(x, 8), ok, 0.003000 s – 0.004000 s (1 ms)"},
		{"ArrowUp", "p1: write(x, 7), unknown: time-out, 0.001000 s – ?"},
	} {
		written(t, browser, step.key)
		if told := chromium.Evaluate[string](t, browser, `document.querySelector("#whole-run [role=status]").textContent`); told != step.want {
			t.Errorf("%s tells %q, want %q", step.key, told, step.want)
		}
	}
	act(t, browser, chromedp.EmulateViewport(1, 1)) // as a screenshot of the whole page has it
	if got := shown(t, browser); !strings.HasPrefix(got, "3 of 3 operations") {
		t.Errorf("without room, shown: %q", got)
	}
	if requests, trouble := seen.All(); len(requests)+len(trouble) > 0 {
		t.Errorf("the page asked for %q and caused %q", requests, trouble)
	}
}

func TestLabelsOfANodeDoNotOverlap(t *testing.T) {
	run := &history.Run{
		Manifest: history.Manifest{Nodes: []string{"n1"}},
		History:  history.History{Operations: []history.Operation{{Node: "n1", Kind: history.Read, Key: "x", Complete: 10 * s, Outcome: history.OK}}},
	}
	for i, detail := range []string{"2% fast via vDSO patch", "200ms behind via vDSO patch"} {
		run.Events = append(run.Events, history.Event{
			Time: s + time.Duration(i)*100*ms, Type: history.Inject, Fault: i + 1, Family: "clock", Shape: "one", Nodes: []string{"n1"}, Detail: detail,
		})
	}
	run.Events = append(run.Events, history.Event{Time: 10 * s, Type: history.PhaseBegins, Phase: history.Done})
	browser, _ := whole(t, view.Entry{Run: run})
	written(t, browser, "+")
	extents := chromium.Evaluate[map[string][2]float64](t, browser, `new Promise(done => {
		const extents = {}, write = CanvasRenderingContext2D.prototype.fillText
		CanvasRenderingContext2D.prototype.fillText = function(text, x, y) { extents[text] = [x, x + this.measureText(text).width] }
		document.querySelector("#whole-run canvas").dispatchEvent(new KeyboardEvent("keydown", {key: "0"}))
		requestAnimationFrame(() => requestAnimationFrame(() => {
			CanvasRenderingContext2D.prototype.fillText = write
			done(extents)
		}))
	})`)
	fast, behind := extents["clock 2% fast"], extents["clock 200ms behind"]
	if fast[1] == 0 || behind[1] == 0 || fast[0] < behind[1] && behind[0] < fast[1] {
		t.Errorf("the labels are at %v", extents)
	}
}

// Who was elected stands on the axis, with the term, as the nodes' logs say.
func TestLeadersAreDrawn(t *testing.T) {
	began := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	run := &history.Run{
		Dir: t.TempDir(), Manifest: history.Manifest{Elected: `won term (\w+)$`},
		Events:  []history.Event{{Type: history.PhaseBegins, Phase: history.Quiet, Wall: began}},
		History: history.History{Operations: []history.Operation{{Node: "n1", Kind: history.Read, Key: "x", Complete: 10 * s, Outcome: history.OK}}},
	}
	for node, log := range map[string]string{"n1": "2026-01-02T03:04:04Z won term 0x2\n", "n3": "2026-01-02T03:04:10Z won term 3\n"} {
		dir := filepath.Join(run.Dir, history.LogsDir, node)
		if err := errors.Join(os.MkdirAll(dir, 0o777), os.WriteFile(filepath.Join(dir, "stderr.log"), []byte(log), 0o666)); err != nil {
			t.Fatal(err)
		}
	}
	browser, _ := whole(t, view.Entry{Run: run})
	if words := written(t, browser, "0"); !slices.Contains(words, "n1, term 2") || !slices.Contains(words, "n3, term 3") {
		t.Errorf("the page writes %q", words)
	}
}

func TestWholeRun(t *testing.T) {
	for _, operations := range []int{1000, 1_000_000} {
		t.Run(view.Count(operations), func(t *testing.T) {
			if operations > 1000 {
				testtier.Nightly(t, "draws a million operations")
			}
			e := fixture.Explored(operations)
			browser, seen := whole(t, e)
			expect := func(what, want string) {
				t.Helper()
				if got := shown(t, browser); got != want {
					t.Errorf("%s: %q, want %q", what, got, want)
				}
			}
			all := fmt.Sprintf("%s of %[1]s operations, ", view.Count(operations))
			expect("at first", all+"0.000000 s – 20.000000 s")
			act(t, browser, chromedp.Focus("#whole-run canvas"), chromedp.KeyEvent("++"))
			expect("after zooming twice", all+"7.500000 s – 12.500000 s")
			act(t, browser, chromedp.Click(`#whole-run button[value="0"]`))
			expect("all again", all+"0.000000 s – 20.000000 s")

			act(t, browser, chromedp.Click(".tab:has(:checked) + .group > .violation button.find"))
			expect("the violation", all+"2.835000 s – 3.485000 s")
			last := e.Result.Violations[0].Witness[2]
			if told := pointedAt(t, browser, last.Invoke+2*ms); !strings.Contains(told, "p1048576 on n1: read(k1, -7) = nothing, ok, 3.415000 s – 3.420000 s") {
				t.Errorf("the pointer has met\n%s", told)
			}

			if told := pointedAt(t, browser, 3*s); !strings.Contains(told, "availability ") || !strings.Contains(told, ", minority side ") {
				t.Errorf("of the tracks, the pointer has met\n%s", told)
			}
			fails := 0
			for _, o := range e.Run.History.Operations {
				if o.Outcome == history.Fail {
					fails++
				}
			}
			act(t, browser, chromedp.Click(`#whole-run input[name="ok"]`), chromedp.Click(`#whole-run input[name="info"]`))
			expect("what failed", fmt.Sprintf("%s of %s operations, 2.835000 s – 3.485000 s", view.Count(fails), view.Count(operations)))
			act(t, browser, chromedp.Click(`#whole-run input[name="ok"]`), chromedp.SendKeys(`#whole-run input[name="value"]`, "-7"))
			expect("what has a value", fmt.Sprintf("3 of %s operations, 2.835000 s – 3.485000 s", view.Count(operations)))
			if requests, trouble := seen.All(); len(requests)+len(trouble) > 0 {
				t.Errorf("the page asked for %q and caused %q", requests, trouble)
			}
		})
	}
}

// The page of a million operations: its size, when it is drawn, and how often it is as one zooms.
func BenchmarkWholeRun(b *testing.B) {
	path := writePage(b, fixture.Explored(1_000_000))
	info, err := os.Stat(path)
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		browser, _ := browse(b, path)
		b.ReportMetric(float64(info.Size())/1e6, "MB")
		b.ReportMetric(reached(b, browser, "whole run drawn"), "ms/drawn")
		reached(b, browser, "whole run ready")
		b.ReportMetric(chromium.Evaluate[float64](b, browser, `(async () => {
			const canvas = document.querySelector("#whole-run canvas"), frames = 120, began = performance.now()
			for (let i = 0; i < frames; i++) {
				canvas.dispatchEvent(new WheelEvent("wheel", {ctrlKey: true, deltaY: i < frames / 2 ? -60 : 60, clientX: 500, cancelable: true}))
				await new Promise(requestAnimationFrame)
			}
			return frames * 1000 / (performance.now() - began)
		})()`), "frames/s")
	}
}
