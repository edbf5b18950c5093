package command_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/cmd/command"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestCheckDropsNoStoredFigure(t *testing.T) {
	testtier.Full(t, "checks every released run")
	for _, result := range releasedResults(t) {
		t.Run(filepath.Dir(result), func(t *testing.T) { requireKeptFigures(t, copyOf(t, filepath.Dir(result))) })
	}
}

// Release 0.6.0 did not record whether a load is quick, and measured the outages of any.
func TestCheckKeepsFiguresThatItCannotMeasure(t *testing.T) {
	dir := copyOf(t, "23094fd4/drivers")
	path := filepath.Join(dir, history.HistoryFile)
	if err := os.WriteFile(path, []byte(strings.ReplaceAll(read(t, path), `,"quick":true`, "")), 0o600); err != nil {
		t.Fatal(err)
	}
	if stored := requireKeptFigures(t, dir); stored["statistics.longest_outage.length_ns"] == 0 {
		t.Error("the sample has no outage")
	}
}

// requireKeptFigures checks a run again, and returns the figures that it had. Each must remain, and any change be reported.
func requireKeptFigures(t *testing.T, dir string) map[string]float64 {
	path := filepath.Join(dir, history.ResultFile)
	text := read(t, path)
	code, stdout, stderr := command.Execute("check", dir)
	if code > 1 {
		t.Fatalf("check: exit code %d: %s", code, stderr)
	}
	stored, now, corrected := numbersIn(t, text), numbersIn(t, read(t, path)), false
	for name, before := range stored {
		after, kept := now[name]
		if !kept || after < 0 && before >= 0 {
			t.Errorf("%s was %v, and is gone", name, before)
		}
		corrected = corrected || after != before && !strings.Contains(name, "[]")
	}
	if reported := strings.Contains(stdout, "result.first.json"); reported != corrected {
		t.Errorf("corrected figures: %v, but check printed:\n%s", corrected, stdout)
	} else if corrected && read(t, filepath.Join(dir, "result.first.json")) != text {
		t.Error("the first result was not kept")
	}
	return stored
}

// numbersIn returns the numbers of a result by their paths. The elements of a list share a path.
func numbersIn(t *testing.T, text string) map[string]float64 {
	var result map[string]any
	if err := json.Unmarshal([]byte(text), &result); err != nil {
		t.Fatal(err)
	}
	delete(result, "took_ns")
	delete(result, "version")
	remove(result, "decisions", "witness") // The checker may choose others.
	numbers := map[string]float64{}
	var walk func(path string, value any)
	walk = func(path string, value any) {
		switch value := value.(type) {
		case float64:
			numbers[strings.TrimPrefix(path, ".")] = value
		case []any:
			for _, element := range value {
				walk(path+"[]", element)
			}
		case map[string]any:
			for key, field := range value {
				walk(path+"."+key, field)
			}
		}
	}
	walk("", result)
	return numbers
}
