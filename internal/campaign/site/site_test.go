package site

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/testtier/chromium"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

func TestMain(m *testing.M) { chromium.Main(m) }

// keep makes the directory of a run in which a register's value came back, and was read.
func keep(t *testing.T, dir, options string, seed uint64) {
	t.Helper()
	run := &history.Run{Dir: dir, Manifest: history.Manifest{
		Target: "raft", Options: options, Workload: "register", Nemesis: "pause:leader", World: "process", Nodes: []string{"n1", "n2"}, Concurrency: 2,
		Seed: seed, Started: time.Date(2026, 3, 1, int(seed), 0, 0, 0, time.UTC),
	}}
	for i, o := range []history.Operation{
		{Kind: history.Write, Input: history.Ints(1)}, {Kind: history.Write, Input: history.Ints(2)}, {Process: 1, Kind: history.Read, Output: history.Ints(1)},
	} {
		o.Key, o.Node, o.Outcome, o.Invoke, o.Complete = "k", "n1", history.OK, time.Duration(2*i+1)*time.Millisecond, time.Duration(2*i+2)*time.Millisecond
		run.History.Operations = append(run.History.Operations, o)
	}
	if err := runfiles.WriteRun(dir, run); err != nil {
		t.Fatal(err)
	}
	run.Manifest.Version = history.Version
	result := checker.Check(t.Context(), run, checker.Register, checker.Options{Drawing: filepath.Join(dir, history.PorcupineFile)})
	if err := runfiles.WriteJSON(filepath.Join(dir, history.ResultFile), result); err != nil {
		t.Fatal(err)
	}
	if err := runreport.WriteRun(run, result); err != nil {
		t.Fatal(err)
	}
}

// record enters two runs in the database of campaigns: one that is kept, and one that is not.
func record(t *testing.T, dir string) {
	t.Helper()
	database, err := campaign.Create(dir)
	if err != nil {
		t.Fatal(err)
	}
	cell := campaign.Cell{Target: "raft:reads=any", Workload: "register", Nemesis: "pause:leader", World: "process"}
	run := campaign.Run{Campaign: "nightly", Cell: cell, Seed: 1, Started: time.Date(2026, 3, 1, 1, 0, 0, 0, time.UTC), Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Dir: "one"}
	other := run
	other.Seed, other.Dir, other.Verdict, other.AsClaimed = 4, "", checker.Valid, checker.AsClaimed
	if err := errors.Join(database.Save(campaign.Campaign{ID: "nightly"}), database.Record(run, other), database.Close()); err != nil {
		t.Fatal(err)
	}
}

func newSite(t *testing.T, dir string) *Site {
	t.Helper()
	s, err := New(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

const secret = "nobody may read this"

// plant makes a directory of runs that has reports, secrets, pipes, and links to secrets outside.
func plant(t *testing.T) (runs, outside string) {
	t.Helper()
	outside, runs = t.TempDir(), filepath.Join(t.TempDir(), "runs")
	for _, dir := range []string{"ours", "linked", "piped", "textbook/one"} {
		if err := os.MkdirAll(filepath.Join(runs, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for path, text := range map[string]string{
		filepath.Join(outside, "report.html"): secret, filepath.Join(outside, "trial.json"): `{"target":"` + secret + `"}`,
		filepath.Join(runs, "..", "report.html"): secret, filepath.Join(runs, "ours", "trial.json"): `{"target":"ours"}`,
		filepath.Join(runs, "ours", "report.html"): "a report", filepath.Join(runs, "ours", "secret.html"): secret,
		filepath.Join(runs, "textbook", "one", "report.html"): "a report",
	} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for link, to := range map[string]string{
		"away": outside, "latest": "ours", "campaigns.db": filepath.Join(outside, "trial.json"),
		"linked/report.html": filepath.Join(outside, "report.html"), "linked/trial.json": filepath.Join(outside, "trial.json"),
	} {
		if err := os.Symlink(to, filepath.Join(runs, link)); err != nil {
			t.Fatal(err)
		}
	}
	for _, pipe := range []string{"report.html", "trial.json"} {
		if err := unix.Mkfifo(filepath.Join(runs, "piped", pipe), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return runs, outside
}

// Whoever asks, and for whatever, gets reports of the directory alone.
func TestHostileRequests(t *testing.T) {
	runs, outside := plant(t)
	s := newSite(t, runs)
	tests := []struct {
		method, host, path string
		want               int
	}{
		{"GET", "127.0.0.1:8017", "/", 200},
		{"GET", "localhost", "/", 200},
		{"HEAD", "[::1]:80", "/ours/report.html", 200},
		{"GET", "localhost:1", "/latest/report.html", 200},
		{"GET", "localhost:1", "/textbook/one/report.html", 200},

		{"GET", "evil.example", "/", 421},
		{"GET", "evil.example:8017", "/ours/report.html", 421},
		{"GET", "127.0.0.1.evil.example", "/", 421},
		{"GET", "localhost.evil.example:80", "/", 421},
		{"GET", "192.168.0.1:8017", "/", 421},
		{"GET", "", "/", 421},

		{"POST", "localhost", "/", 405},
		{"DELETE", "localhost", "/ours/report.html", 405},

		{"GET", "localhost", "/../report.html", 307},
		{"GET", "localhost", "/ours/../../report.html", 307},
		{"GET", "localhost", "/..%2freport.html", 404},
		{"GET", "localhost", "/ours/..%2f..%2freport.html", 404},
		{"GET", "localhost", "/%2e%2e%2freport.html", 404},
		{"GET", "localhost", "/" + strings.ReplaceAll(outside, "/", "%2f") + "%2freport.html", 404},
		{"GET", "localhost", "/away/report.html", 404},
		{"GET", "localhost", "/linked/report.html", 404},
		{"GET", "localhost", "/piped/report.html", 404},
		{"GET", "localhost", "/ours/report.html%00", 404},
		{"GET", "localhost", "/ours/secret.html", 404},
		{"GET", "localhost", "/ours/trial.json", 404},
		{"GET", "localhost", "/ours/", 404},

		{"GET", "localhost", "/compare", 400},
		{"GET", "localhost", "/compare?run=away&run=linked", 404},
		{"GET", "localhost", "/compare?run=../" + filepath.Base(outside) + "&run=piped", 404},
	}
	for _, test := range tests {
		t.Run(test.method+" "+test.host+test.path, func(t *testing.T) {
			request := httptest.NewRequest(test.method, "http://localhost"+test.path, nil)
			request.Host = test.host
			answer := httptest.NewRecorder()
			s.ServeHTTP(answer, request)
			if answer.Code != test.want || strings.Contains(answer.Body.String(), secret) {
				t.Errorf("answered %d (want %d): %s", answer.Code, test.want, answer.Body)
			}
			if policy := answer.Header().Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'") {
				t.Errorf("the policy is %q", policy)
			}
		})
	}
}

// What a user does: look for runs, open a report, compare two.
func TestSiteInChromium(t *testing.T) {
	dir := t.TempDir()
	keep(t, filepath.Join(dir, "one"), "reads=any", 1)
	keep(t, filepath.Join(dir, "nested", "other"), `</option><script>alert(1)</script>`, 2)
	keep(t, filepath.Join(dir, "third #3?"), "reads=local", 3)
	record(t, dir)
	server := httptest.NewServer(newSite(t, dir))
	defer server.Close()
	browser, traffic := chromium.Open(t, server.URL+"/")
	text := func() string { return chromium.Evaluate[string](t, browser, `document.body.innerText`) }
	click := func(selector string) {
		t.Helper()
		if _, err := chromedp.RunResponse(browser, chromedp.Click(selector)); err != nil {
			t.Fatal(err)
		}
	}
	see := func(wanted ...string) {
		t.Helper()
		seen := text()
		for _, want := range wanted {
			if !strings.Contains(seen, want) {
				t.Errorf("%q is not to be seen in\n%s", want, seen)
			}
		}
	}
	see("4 of 4 runs", "raft reads=any", "PASS", "</option><script>alert(1)</script>", "FAIL", "stale read")
	if bars := chromium.Evaluate[int](t, browser, `document.querySelectorAll(".trend rect.bad").length`); bars != 3 {
		t.Errorf("%d bars over time, want 3", bars)
	}
	click(`.runs tr:first-child small a`)
	see("1 of 4 runs", "raft reads=local")
	click(`.runs td a`)
	see("raft reads=local", "stale read")
	chromium.Evaluate[bool](t, browser, `new Promise(done => {
		const look = () => document.querySelector("#whole-run").hidden ? setTimeout(look, 10) : done(true) // as its script shows it
		look()
	})`)
	if err := chromedp.Do(browser, chromedp.Click("nav > button")); err != nil { // in a sandbox with an opaque origin
		t.Fatal(err)
	}
	if got := chromium.Changed(t, browser, "#copy", "Copy bug report"); got != "Copied" {
		t.Errorf("after a click, the copy button says %q", got)
	}
	click(`a[href="./porcupine.html"]`)
	if boxes := chromium.Evaluate[int](t, browser, `document.querySelectorAll("#canvas rect").length`); boxes < 2 {
		t.Errorf("Porcupine draws %d boxes", boxes)
	}
	if err := chromedp.Do(browser, chromedp.Navigate(server.URL)); err != nil {
		t.Fatal(err)
	}
	chromium.Evaluate[bool](t, browser, `[...document.querySelectorAll("[name=run]")].slice(1).every(box => box.checked = true)`)
	click(`.bar button`)
	see("2 systems compared", "raft reads=any", "seed 1")

	requests, trouble := traffic.All()
	foreign := slices.DeleteFunc(requests, func(address string) bool { return strings.HasPrefix(address, server.URL+"/") })
	if len(foreign) > 0 || len(trouble) > 0 {
		t.Errorf("the pages asked for %q and caused %q", foreign, trouble)
	}
}

func TestServedReportsMayRunScriptsOfEarlierReleases(t *testing.T) {
	runs, _ := plant(t)
	answer := httptest.NewRecorder()
	newSite(t, runs).ServeHTTP(answer, httptest.NewRequest("GET", "http://localhost/ours/report.html", nil))
	if policy := answer.Header().Get("Content-Security-Policy"); !strings.Contains(policy, "script-src "+earlierScripts+" 'sha256-") {
		t.Errorf("the policy is %q", policy)
	}
}

// The trend stands for every run, in few bars.
func TestTrend(t *testing.T) {
	began := time.Date(2026, 3, 1, 22, 0, 0, 0, time.UTC)
	for _, test := range []struct {
		every time.Duration
		runs  int
		bars  int
		first string
	}{
		{time.Minute, 1, 0, ""},
		{0, 2, 1, "1 Mar 22:00"},
		{time.Minute, 50, 50, "1 Mar 22:00"},
		{time.Hour, 1000, 43, "2026-03-01"},
		{day, 2000, 6, "2026-02-02"},
	} {
		t.Run(fmt.Sprint(test.runs, " every ", test.every), func(t *testing.T) {
			var trials []trial // the newest first
			for i := range test.runs {
				trials = append(trials, trial{Began: began.Add(time.Duration(test.runs-1-i) * test.every), Mood: "good"})
			}
			drawn := newTrend(trials)
			if drawn == nil {
				drawn = &trend{}
			}
			if len(drawn.Bars) != test.bars || drawn.First != test.first {
				t.Errorf("%d bars from %q, want %d from %q", len(drawn.Bars), drawn.First, test.bars, test.first)
			}
		})
	}
}
