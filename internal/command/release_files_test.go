package command_test

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/command"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/textbook"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// releases has a directory for each release, with files that the release wrote or read.
// Do not edit or regenerate them.
const releases = "testdata/releases"

// releasedResults returns the result files of all sample runs.
func releasedResults(t *testing.T) (results []string) {
	for _, depth := range []string{"*/*/", "*/*/*/", "*/*/*/*/"} { // comparisons and campaigns contain runs
		found, _ := fs.Glob(os.DirFS(releases), depth+history.ResultFile)
		results = append(results, found...)
	}
	if len(results) < 21 {
		t.Fatalf("found only %q", results)
	}
	return results
}

func TestReleasedRunsKeepTheirVerdictsAndMetrics(t *testing.T) {
	for _, result := range releasedResults(t) {
		t.Run(filepath.Dir(result), func(t *testing.T) {
			dir := copyOf(t, filepath.Dir(result))
			if err := runreport.Write(dir); err != nil {
				t.Errorf("report of the stored result: %v", err)
			}
			stored := metrics(t, dir)
			if err := os.Remove(filepath.Join(dir, history.ResultFile)); err != nil {
				t.Fatal(err)
			}
			checked := filepath.Join(t.TempDir(), "checked")
			if code, _, stderr := command.Execute("check", dir, "--dir", checked); code > 1 {
				t.Fatalf("check: exit code %d: %s", code, stderr)
			}
			if stored["verdict"] == "valid" { // Earlier releases counted what only might have been lost.
				stored["lost_commits"].(map[string]any)["possible"] = 0.0
			}
			if filepath.Dir(result) == "a701c15/shrunk" { // Its one write could not have broken "linearizable writes".
				stored["guarantees"].([]any)[0].(map[string]any)["verdict"] = "unknown"
			}
			now := metrics(t, checked)
			// Recovery once ended with any answer of each node. It now also waits for failing updates, and for lagging replicas.
			then, later := stored["statistics"].(map[string]any), now["statistics"].(map[string]any)
			if before, after := then["recovery_ns"].(float64), later["recovery_ns"].(float64); before >= 0 && after > before {
				then["recovery_ns"] = after
			}
			if untested, ok := now["not_tested"].([]any); ok { // Version 1 called these caveats, and later releases name more.
				earlier, _ := stored["caveats"].([]any)
				now["caveats"] = slices.DeleteFunc(untested, func(entry any) bool {
					return !slices.ContainsFunc(earlier, func(old any) bool { return reflect.DeepEqual(old, entry) })
				})
			}
			requireSubset(t, "result", stored, now)
		})
	}
}

// metrics returns a run's result.json without what may change between releases: the time that the
// check took, its choice of engines and witnesses, and its wording.
func metrics(t *testing.T, dir string) map[string]any {
	var result map[string]any
	if err := json.Unmarshal([]byte(read(t, filepath.Join(dir, history.ResultFile))), &result); err != nil {
		t.Fatal(err)
	}
	delete(result, "took_ns")
	delete(result, "version")
	remove(result, "decisions", "witness", "sentence", "reason", "warnings", "detail", "advice")
	return result
}

// remove deletes the keys from all objects in a JSON value.
func remove(value any, keys ...string) {
	switch value := value.(type) {
	case map[string]any:
		for key, field := range value {
			remove(field, keys...)
			if slices.Contains(keys, key) {
				delete(value, key)
			}
		}
	case []any:
		for _, element := range value {
			remove(element, keys...)
		}
	}
}

// No command reads these files, but programs decode them into the exported types.
func TestReleasedSummariesDecodeWithoutLoss(t *testing.T) {
	for file, into := range map[string]any{
		"bef4e7d/compare/comparison.json": &reports.Comparison{},
		"c37197a/compare/comparison.json": &reports.Comparison{},
		"a701c15/compare/comparison.json": &reports.Comparison{},
		"c37197a/textbook/textbook.json":  &textbook.Textbook{},
	} {
		text := []byte(read(t, filepath.Join(releases, file)))
		if err := json.Unmarshal(text, into); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		encoded, err := json.Marshal(into)
		var stored, again any
		if err := errors.Join(err, json.Unmarshal(text, &stored), json.Unmarshal(encoded, &again)); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		requireSubset(t, file+": ", stored, again)
	}
}

// requireSubset reports the parts of the JSON value want that are missing or different in got.
func requireSubset(t *testing.T, path string, want, got any) {
	switch want := want.(type) {
	case map[string]any:
		object, _ := got.(map[string]any)
		for key := range want {
			requireSubset(t, path+"."+key, want[key], object[key])
		}
	case []any:
		array, _ := got.([]any)
		if len(array) != len(want) {
			t.Errorf("%s has %d elements, want %d", path, len(array), len(want))
			return
		}
		for i := range want {
			requireSubset(t, fmt.Sprintf("%s[%d]", path, i), want[i], array[i])
		}
	default:
		if !reflect.DeepEqual(want, got) {
			t.Errorf("%s = %v, want %v", path, got, want)
		}
	}
}

func TestReleasedCampaignDatabaseOpens(t *testing.T) {
	dir := copyOf(t, "c37197a/campaign")
	for filter, want := range map[string]int{"--campaign=nightly-1": 4, "--verdict=invalid": 3, "--verdict=valid": 1, "--anomaly=lost commit": 1, "--target=lww": 2} {
		code, stdout, stderr := command.Execute("runs", "--dir", dir, filter)
		if got := strings.Count(stdout, "\n") - 1; code != 0 || got != want {
			t.Errorf("runs %s: exit code %d and %d runs, want 0 and %d\n%s%s", filter, code, got, want, stdout, stderr)
		}
	}
}

func TestReleasedCampaignWithRunDirectoriesMerges(t *testing.T) {
	merged := filepath.Join(t.TempDir(), "merged")
	if code, _, stderr := command.Execute("campaign", "merge", copyOf(t, "a701c15/campaign"), "--dir", merged); code != 0 {
		t.Fatalf("merge: exit code %d: %s", code, stderr)
	}
	if _, stdout, _ := command.Execute("runs", "--dir", merged, "--verdict=invalid"); strings.Count(stdout, "stale read") != 2 {
		t.Errorf("want two runs with stale reads:\n%s", stdout)
	}
}

func TestProbesFileHasAVersion(t *testing.T) {
	t.Chdir(copyOf(t, "a701c15"))
	unversioned, err := history.ReadRun("sim")
	if err != nil || unversioned.Probes == nil {
		t.Fatalf("no probes: %v", err)
	}
	if err := runfiles.WriteProbes("sim", unversioned.Probes); err != nil {
		t.Fatal(err)
	}
	if again, err := history.ReadRun("sim"); err != nil || !reflect.DeepEqual(again.Probes, unversioned.Probes) {
		t.Errorf("the probes changed when they were written again: %v", err)
	}
	edit(t, "sim/probes.json", `"version":1`, `"version":99,"samples":{}`)
	requireRefused(t, "probes.json: the file has format version 99", "check sim", "shrink sim", "export --edn sim")
	if err := runfiles.WriteProbes("sim", unversioned.Probes); err == nil {
		t.Error("WriteProbes replaced a newer file")
	}
}

// A format without a version number is recognized as newer by what this build does not know.
func TestNewerFilesAreRefusedAndLeftUntouched(t *testing.T) {
	const run = "register-stale"
	const version, newer = `"version": ?\d`, `"version":99,"seed":{},"verdict":[]`
	const check, export, shrink, replay = "check " + run, "export --edn " + run, "shrink " + run, "run --replay " + run
	for _, test := range []struct {
		file, old, new, want string
		commands             []string
	}{
		{run + "/trial.json", version, newer, "trial.json: the file has format version 99", []string{check, export, shrink, replay, "compare --replay " + run}},
		{run + "/result.json", version, newer, "result.json: the file has format version 99", []string{check, shrink}},
		{run + "/history.jsonl", version, newer, "version 99", []string{check, export, shrink, check + "/history.jsonl"}},
		{run + "/nemesis.jsonl", `"inject"`, `"future"`, `unknown type "future"`, []string{check, export, shrink, replay}},
		{run + "/nemesis.jsonl", `"type"`, `"future":1,"type"`, `unknown field "future"`, []string{check, export, shrink, replay}},
		{"raft/replicas/n1.log", `append`, `future`, "n1.log:", []string{"check raft", "export --edn raft", "shrink raft"}},
		{"files/target.yaml", `name:`, "future: 1\nname:", `"future"`, []string{"run files/target.yaml", "check-target files/target.yaml", "hunt files/target.yaml"}},
		{"files/workload.yaml", `keys:`, "future: 1\nkeys:", `"future"`, []string{"run lww --workload files/workload.yaml"}},
		{"files/campaign.yaml", `name:`, "future: 1\nname:", `"future"`, []string{"campaign files/campaign.yaml"}},
		{"files/attach.json", `"prefix"`, `"future":1,"prefix"`, `"future"`, []string{"run lww --world attach:files/attach.json"}},
	} {
		t.Run(test.file, func(t *testing.T) {
			t.Chdir(copyOf(t, "c37197a"))
			edit(t, test.file, test.old, test.new)
			requireRefused(t, test.want, test.commands...)
		})
	}

	t.Run(campaign.File, func(t *testing.T) {
		t.Chdir(copyOf(t, "c37197a"))
		if err := os.CopyFS("newer", os.DirFS("campaign")); err != nil {
			t.Fatal(err)
		}
		db, err := sql.Open("sqlite", filepath.Join("newer", campaign.File))
		if err != nil {
			t.Fatal(err)
		}
		_, err = db.Exec("PRAGMA user_version = 99")
		if err := errors.Join(err, db.Close()); err != nil {
			t.Fatal(err)
		}
		requireRefused(t, "version 99", "runs --dir newer", "campaign files/campaign.yaml --dir newer",
			"campaign merge newer --dir campaign", "campaign merge campaign --dir newer")
		if _, page := get(t, "newer", "/"); !strings.Contains(page, "version 99") {
			t.Errorf("serve does not report the version:\n%s", page)
		}
	})

	t.Run("merge", func(t *testing.T) {
		t.Chdir(copyOf(t, "c37197a"))
		const kept = "nightly-1/1-lww-register-seed-1"
		for _, dir := range []string{kept, "nightly-1/1-lww-register-seed-2", "nightly-1/2-raft-reads-any-register-seed-1"} {
			if err := os.CopyFS("campaign/"+dir, os.DirFS(run)); err != nil {
				t.Fatal(err)
			}
		}
		edit(t, "campaign/"+kept+"/result.json", version, newer)
		code, _, stderr := command.Execute("campaign", "merge", "campaign", "--dir", "merged")
		if _, err := os.Stat("merged/" + kept); code == 0 || !strings.Contains(stderr, "version 99") || err == nil {
			t.Errorf("exit code %d, copied: %t, error %q", code, err == nil, stderr)
		}
	})

	for _, file := range []string{history.TrialFile, history.ResultFile} {
		t.Run("serve and report/"+file, func(t *testing.T) {
			dir := copyOf(t, "c37197a")
			edit(t, filepath.Join(dir, run, file), version, newer)
			for _, url := range []string{"/", "/compare?run=raft&run=" + run} {
				if _, page := get(t, dir, url); !strings.Contains(page, "version 99") {
					t.Errorf("GET %s does not report the version", url)
				}
			}
			if err := runreport.Write(filepath.Join(dir, run)); err == nil || !strings.Contains(err.Error(), "version 99") {
				t.Errorf("runreport.Write returned %v", err)
			}
		})
	}

	for file, rewrite := range map[string]func() error{
		run + "/trial.json":       func() error { return runfiles.WriteRun(run, &history.Run{}) },
		run + "/result.json":      func() error { return runfiles.WriteJSON(run+"/result.json", checker.Result{}) },
		"compare/comparison.json": func() error { return reports.WriteComparison("compare", reports.Comparison{}) },
		"textbook/textbook.json":  func() error { return runfiles.WriteJSON("textbook/textbook.json", textbook.Textbook{}) },
	} {
		t.Run("rewrite/"+file, func(t *testing.T) {
			t.Chdir(copyOf(t, "c37197a"))
			edit(t, file, version, newer)
			before := contents(t)
			if err := rewrite(); err == nil || !strings.Contains(err.Error(), "version 99") || !maps.Equal(before, contents(t)) {
				t.Errorf("got error %v; want a refusal that changes no file", err)
			}
		})
	}
}

// requireRefused checks that each command fails with the message, and changes no file in the
// current directory.
func requireRefused(t *testing.T, message string, commands ...string) {
	t.Helper()
	before := contents(t)
	for _, line := range commands {
		if code, _, stderr := command.Execute(strings.Fields(line)...); code < 254 || !strings.Contains(stderr, message) {
			t.Errorf("%s: exit code %d, error %q; want an error with %q", line, code, stderr, message)
		}
		if !maps.Equal(before, contents(t)) {
			t.Fatalf("%s changed files", line)
		}
	}
}

// contents returns the files below the current directory.
func contents(t *testing.T) map[string]string {
	files := map[string]string{}
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[path] = read(t, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func copyOf(t *testing.T, name string) string {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(releases, name))); err != nil {
		t.Fatal(err)
	}
	return dir
}

// edit replaces the first match of a regular expression in a file.
func edit(t *testing.T, path, pattern, replacement string) {
	text := read(t, path)
	at := regexp.MustCompile(pattern).FindStringIndex(text)
	if at == nil {
		t.Fatalf("%s does not contain %s", path, pattern)
	}
	write(t, path, text[:at[0]]+replacement+text[at[1]:])
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func write(t *testing.T, path, text string) {
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
}
