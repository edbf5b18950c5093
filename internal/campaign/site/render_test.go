package site

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestRunWithoutAReportGetsItsPage(t *testing.T) {
	runs := t.TempDir()
	dir := filepath.Join(runs, "old")
	keep(t, dir, "reads=any", 1)
	if err := os.Remove(filepath.Join(dir, history.ReportFile)); err != nil {
		t.Fatal(err)
	}
	s := newSite(t, runs)
	get := func(path string) *httptest.ResponseRecorder {
		reply := httptest.NewRecorder()
		s.ServeHTTP(reply, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost"+path, nil))
		return reply
	}
	if list := get("/").Body.String(); !strings.Contains(list, "/old/report.html") {
		t.Errorf("the list has no link:\n%s", list)
	}
	if page := get("/old/report.html"); page.Code != http.StatusOK || !strings.Contains(page.Body.String(), "stale read") {
		t.Errorf("got the status %d and %.200q", page.Code, page.Body)
	}
	if _, err := os.Stat(filepath.Join(dir, history.ReportFile)); err == nil {
		t.Error("the site has written a report")
	}

	if err := os.Symlink(t.TempDir(), filepath.Join(dir, history.LogsDir)); err != nil {
		t.Fatal(err)
	}
	if page := get("/old/report.html"); page.Code != http.StatusNotFound {
		t.Errorf("with logs outside the site: got the status %d", page.Code)
	}
}
