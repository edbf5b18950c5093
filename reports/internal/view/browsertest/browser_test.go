// Package browsertest opens the pages of package view in a browser. Nothing imports it, so users do
// not download the browser's driver.
package browsertest

import (
	"context"
	"net/url"
	"path/filepath"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier/chromium"
	"github.com/rashomon-io/rashomon/reports/internal/fixture"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

const (
	ms      = time.Millisecond
	s       = time.Second
	hostile = fixture.Hostile
)

func TestMain(m *testing.M) { chromium.Main(m) }

// writePage writes the page of a run to a temporary file and returns its path.
func writePage(t testing.TB, e view.Entry) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), history.ReportFile)
	page, err := view.NewPage(e)
	if err == nil {
		err = page.Write(path)
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func browse(t testing.TB, path string) (context.Context, *chromium.Traffic) {
	t.Helper()
	return chromium.Open(t, (&url.URL{Scheme: "file", Path: path}).String())
}
