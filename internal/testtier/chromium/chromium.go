// Package chromium opens pages in a real browser, in tests.
package chromium

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	dialogs "github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// Traffic is what pages asked for, and the trouble that they caused: errors, breaches of the
// policy, dialogs.
type Traffic struct {
	mu                sync.Mutex
	requests, trouble []string
}

// All returns the addresses of all requests but the first, and the trouble.
func (t *Traffic) All() (requests, trouble []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.requests, t.trouble
}

// browser is the one of all tests. Its own sandbox needs more than a container gives to root.
var browser = sync.OnceValues(func() (context.Context, error) {
	for _, name := range []string{"google-chrome-stable", "google-chrome", "chromium-browser", "chromium"} {
		binary, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		allocator, end := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:],
			chromedp.ExecPath(binary), chromedp.NoSandbox, chromedp.DisableGPU, chromedp.WSURLReadTimeout(2*time.Minute))...)
		browser, cancel := chromedp.NewContext(allocator)
		closeBrowser = func() { cancel(); end() }
		return browser, chromedp.Do(browser)
	}
	return nil, nil
})

var closeBrowser = func() {}

// Main is the TestMain of a package that calls Open.
func Main(m *testing.M) {
	code := m.Run()
	closeBrowser()
	os.Exit(code)
}

// Open opens the address on a page of its own, which is closed with the test.
func Open(t testing.TB, address string) (context.Context, *Traffic) {
	t.Helper()
	if _, isTest := t.(*testing.T); isTest {
		testtier.Full(t, "runs a browser")
	}
	all, err := browser()
	if err != nil {
		t.Fatal(err)
	}
	if all == nil {
		testtier.Missing(t, "no chromium, chromium-browser or google-chrome in PATH")
	}
	seen := &Traffic{}
	page, cancel := chromedp.NewContext(all, chromedp.WithListener(func(event any) {
		seen.mu.Lock()
		defer seen.mu.Unlock()
		switch event := event.(type) {
		case *network.EventRequestWillBeSent:
			if event.Request.URL != address {
				seen.requests = append(seen.requests, event.Request.URL)
			}
		case *runtime.EventConsoleAPICalled:
			seen.trouble = append(seen.trouble, "console "+string(event.Type))
		case *runtime.EventExceptionThrown:
			seen.trouble = append(seen.trouble, "exception "+event.ExceptionDetails.Text)
		case *log.EventEntryAdded:
			seen.trouble = append(seen.trouble, "log "+event.Entry.Text)
		case *dialogs.EventJavascriptDialogOpening:
			seen.trouble = append(seen.trouble, "dialog "+event.Message)
		}
	}))
	t.Cleanup(cancel)
	if err := chromedp.Do(page); err != nil { // which binds the page to this context, without a bound
		t.Fatal(err)
	}
	bounded, cancel := context.WithTimeout(page, time.Minute)
	t.Cleanup(cancel)
	if err := chromedp.Do(bounded, chromedp.Navigate(address)); err != nil {
		t.Fatal(err)
	}
	return bounded, seen
}

// Evaluate returns what the script returns on the page, or what its promise does.
func Evaluate[T any](t testing.TB, browser context.Context, script string) T {
	t.Helper()
	got, err := chromedp.Run(browser, chromedp.Evaluate[T](script, chromedp.EvalAwaitPromise))
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// Changed waits until the text of the selected element differs from old, and returns it.
func Changed(t testing.TB, browser context.Context, selector, old string) string {
	t.Helper()
	return Evaluate[string](t, browser, fmt.Sprintf(`new Promise(done => {
		const look = () => {
			const text = document.querySelector(%q).textContent
			if (text === %q) setTimeout(look, 5)
			else done(text)
		}
		look()
	})`, selector, old))
}
