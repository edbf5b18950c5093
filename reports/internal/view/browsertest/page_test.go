package browsertest

import (
	"context"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/rashomon-io/rashomon/internal/testtier/chromium"
	"github.com/rashomon-io/rashomon/reports/internal/fixture"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// The subtests share one page, to keep the test quick.
func TestRunPageInChromium(t *testing.T) {
	e := fixture.Crowded()
	browser, seen := whole(t, e)
	act(t, browser, chromedp.EmulateViewport(1280, 800))
	t.Run("first screen", func(t *testing.T) { testFirstScreen(t, browser) })
	t.Run("tabs", func(t *testing.T) { testTabs(t, browser) })
	t.Run("navigation", func(t *testing.T) { testNavigation(t, browser) })
	t.Run("copy", func(t *testing.T) { testCopy(t, browser, e) })
	t.Run("narrow", func(t *testing.T) {
		act(t, browser, chromedp.EmulateViewport(390, 800))
		shown(t, browser)
		if extra := chromium.Evaluate[int](t, browser, `document.documentElement.scrollWidth - document.documentElement.clientWidth`); extra > 0 {
			t.Errorf("the page is %d pixels too wide", extra)
		}
	})
	if requests, trouble := seen.All(); len(requests)+len(trouble) > 0 {
		t.Errorf("the page asked for %q and caused %q", requests, trouble)
	}
}

// visible returns the text of the selected elements that are rendered.
func visible(t *testing.T, browser context.Context, selector string) []string {
	t.Helper()
	return chromium.Evaluate[[]string](t, browser, `[...document.querySelectorAll("`+selector+`")].filter(e => e.checkVisibility()).map(e => e.textContent)`)
}

func testFirstScreen(t *testing.T, browser context.Context) {
	shown(t, browser)
	outside := chromium.Evaluate[[]string](t, browser, `["#copy", ".conclusion", ".counts", ".tab:last-of-type", ".violation[open]"].filter(selector => {
		const box = document.querySelector(selector).getBoundingClientRect()
		return box.height === 0 || box.top < 0 || box.bottom > innerHeight
	})`)
	if len(outside) > 0 {
		t.Errorf("not on the first screen: %q", outside)
	}
	if height := chromium.Evaluate[float64](t, browser, `innerHeight - document.querySelector("canvas").getBoundingClientRect().top +
		(document.querySelector(".because")?.offsetHeight ?? 0)`); height < 100 {
		t.Errorf("the first screen has %.0f pixels for the cause and the timeline, want at least 100", height)
	}
	if tabs := visible(t, browser, ".tab"); len(tabs) != 4 || !slices.Contains(tabs, "stale read 5") {
		t.Errorf("the tabs are %q", tabs)
	}
	if cards := visible(t, browser, ".violation"); len(cards) != 1 {
		t.Errorf("%d violations are visible, want 1", len(cards))
	}
}

func testTabs(t *testing.T, browser context.Context) {
	act(t, browser, chromedp.Click(".tab:last-of-type"))
	if got := visible(t, browser, ".violation[open] > summary b"); !slices.Equal(got, []string{"lost commit"}) {
		t.Errorf("the last tab shows %q", got)
	}
	act(t, browser, chromedp.Click(".tab:has(:checked) + .group .others > summary"))
	if got := visible(t, browser, ".violation > summary b"); !slices.Equal(got, slices.Repeat([]string{"lost commit"}, 5)) {
		t.Errorf("the expanded group shows %q", got)
	}
}

func testNavigation(t *testing.T, browser context.Context) {
	want := []string{"Summary", "Violations", "Timeline", "Faults", "Metrics", "Client errors", "Reproduce"}
	if got := visible(t, browser, "nav a"); !slices.Equal(got, want) {
		t.Fatalf("the links are %q, want %q", got, want)
	}
	// Each link must bring its heading into view below the bar, and become the current link.
	reached := chromium.Evaluate[[]string](t, browser, `(async () => {
		const reached = [], bar = document.querySelector("nav")
		for (const link of [...bar.querySelectorAll("a")].reverse()) {
			await new Promise(done => { addEventListener("hashchange", done, {once: true}); link.click() })
			const heading = document.querySelector(link.hash + " :is(h1, h2)").getBoundingClientRect()
			if (heading.top >= bar.getBoundingClientRect().bottom && heading.bottom <= innerHeight && link.ariaCurrent) reached.unshift(link.textContent)
		}
		return reached
	})()`)
	if !slices.Equal(reached, want) {
		t.Errorf("only the links %q work", reached)
	}
}

func testCopy(t *testing.T, browser context.Context, e view.Entry) {
	page, err := view.NewPage(e)
	if err != nil {
		t.Fatal(err)
	}
	// Headless Chromium does not let a page read the clipboard, so record what is put there.
	chromium.Evaluate[bool](t, browser, `(() => {
		const write = navigator.clipboard.writeText.bind(navigator.clipboard)
		navigator.clipboard.writeText = text => write(text).then(() => window.copied = text)
		window.selected = (e = document.activeElement) => e.value.slice(e.selectionStart, e.selectionEnd)
		addEventListener("copy", () => window.copied = selected())
		return true
	})()`)
	for _, test := range []struct{ name, setup, label, result string }{
		{"Clipboard API", ``, "Copied", "copied"},
		{"no Clipboard API", `Object.defineProperty(navigator, "clipboard", {value: undefined})`, "Copied", "copied"},
		{"manual copy", `document.execCommand = () => false`, "Press Ctrl+C or ⌘C", "selected()"},
	} {
		chromium.Evaluate[bool](t, browser, test.setup+`; window.copied = ""; document.querySelector("#copy").textContent = "Copy bug report"; true`)
		act(t, browser, chromedp.Click("nav > button"))
		if label := chromium.Changed(t, browser, "#copy", "Copy bug report"); label != test.label {
			t.Errorf("%s: the button says %q, want %q", test.name, label, test.label)
		}
		if got := chromium.Evaluate[string](t, browser, test.result); got != page.Systems[0].BugReport {
			t.Errorf("%s: got\n%s", test.name, got)
		}
	}
}
