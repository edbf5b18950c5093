package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

const (
	figuresLabel = "figures"
	// firstResultFile keeps the result that a run had before check first corrected a figure.
	firstResultFile = "result.first.json"
)

// figures are the numbers of a result outside its lists, by their paths in result.json.
type figures map[string]float64

func figuresOf(text []byte) (figures, error) {
	var result map[string]any
	if err := json.Unmarshal(text, &result); err != nil {
		return nil, err
	}
	delete(result, "version")
	delete(result, "took_ns") // of the check, not of the run
	found := figures{}
	found.add("", result)
	return found, nil
}

func (f figures) add(prefix string, object map[string]any) {
	for key, value := range object {
		switch value := value.(type) {
		case float64:
			f[prefix+key] = value
		case map[string]any:
			f.add(prefix+key+".", value)
		}
	}
}

// changes describes the figures that have other values now. One that is left out is zero.
func (f figures) changes(now figures) (changes []string) {
	for _, path := range slices.Sorted(maps.Keys(f)) {
		if f[path] != now[path] {
			changes = append(changes, fmt.Sprintf("%s from %s to %s", path, formatFigure(path, f[path]), formatFigure(path, now[path])))
		}
	}
	return changes
}

func formatFigure(path string, value float64) string {
	if strings.Contains(path, "_ns") && value > 0 {
		return time.Duration(value).Round(time.Microsecond).String()
	}
	return strconv.FormatFloat(value, 'g', 10, 64)
}

// reconcile compares a new result with the one that is stored in dir, before that is replaced. It completes the new one by
// the figures that can no longer be measured, and returns a sentence on those that it corrects, or "".
func reconcile(dir string, result *checker.Result) (string, error) {
	text, err := os.ReadFile(filepath.Join(dir, history.ResultFile))
	var stored checker.Result
	stored.Statistics.Recovery = -1 // unless the file has it
	if err != nil || json.Unmarshal(text, &stored) != nil {
		return "", nil // There is nothing to lose.
	}
	keepUnmeasured(stored, result)
	encoded, err := json.Marshal(result)
	if err != nil {
		return "", err
	}
	before, errBefore := figuresOf(text)
	now, errNow := figuresOf(encoded)
	changes := before.changes(now)
	if err := errors.Join(errBefore, errNow); err != nil || len(changes) == 0 {
		return "", err
	}
	first := filepath.Join(dir, firstResultFile)
	if _, err := os.Lstat(first); errors.Is(err, fs.ErrNotExist) {
		if err := os.WriteFile(first, text, 0o666); err != nil {
			return "", err
		}
	}
	const shown = 3
	return fmt.Sprintf("corrected %s; %s has the first values", strings.Join(plural.Abridge(changes, shown), ", "), firstResultFile), nil
}

// keepUnmeasured gives a result the stored measurements that it lacks. An earlier release may have taken them from a record
// that is too coarse for today's definitions.
func keepUnmeasured(stored checker.Result, result *checker.Result) {
	then, now := stored.Statistics, &result.Statistics
	if now.Outage.What == "" && then.Outage.What != "" {
		now.Outage = then.Outage
		now.Unmeasured = then.Unmeasured
	}
	if now.Recovery < 0 {
		now.Recovery = then.Recovery
	}
	if len(then.Lag) > 0 {
		lags := maps.Clone(then.Lag)
		maps.Copy(lags, now.Lag)
		now.Lag = lags
	}
}
