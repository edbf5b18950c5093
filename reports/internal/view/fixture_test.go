package view

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/reports/internal/fixture"
)

const (
	ms      = time.Millisecond
	s       = time.Second
	hostile = fixture.Hostile
)

func staleRaft() Entry { return fixture.StaleRaft() }

// writePage writes the page of a run to a temporary file and returns its path.
func writePage(t testing.TB, e Entry) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), history.ReportFile)
	page, err := NewPage(e)
	if err == nil {
		err = page.Write(path)
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func pageOf(t *testing.T, e Entry) string {
	t.Helper()
	page, err := os.ReadFile(writePage(t, e))
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}
