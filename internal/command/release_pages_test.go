package command_test

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/campaign/site"
)

func TestStoredRunsAreServed(t *testing.T) {
	dir := copyOf(t, "c37197a")
	for _, run := range []string{"raft", "commit", "register-stale"} {
		write(t, filepath.Join(dir, run, history.ReportFile), "the report")
	}
	write(t, filepath.Join(dir, "raft", history.PorcupineFile), "the drawing")
	const raft, commit, stale = `"/raft/report.html"`, `"/commit/report.html"`, `"/register-stale/report.html"`
	for _, route := range []struct{ url, want, absent string }{
		{"/", commit, ""},
		{"/?system=raft", raft, commit},
		{"/?workload=register", raft, commit},
		{"/?nemesis=partition", stale, commit},
		{"/?world=docker", "<html", commit},
		{"/?verdict=invalid", "<html", commit},
		{"/?text=stale+read", stale, commit},
		{"/style.css", "color", ""},
		{"/compare?run=raft&run=register-stale", "lww", ""},
		{"/raft/report.html", "the report", ""},
		{"/raft/porcupine.html", "the drawing", ""},
	} {
		status, body := get(t, dir, route.url)
		if status != http.StatusOK || !strings.Contains(body, route.want) || route.absent != "" && strings.Contains(body, route.absent) {
			t.Errorf("GET %s: status %d; want 200 and a page with %q and without %q", route.url, status, route.want, route.absent)
		}
	}
}

// get requests a page from the site that the serve command shows for dir.
func get(t *testing.T, dir, url string) (status int, body string) {
	pages, err := site.New(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer pages.Close()
	response := httptest.NewRecorder()
	pages.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "http://localhost"+url, nil))
	return response.Code, response.Body.String()
}
