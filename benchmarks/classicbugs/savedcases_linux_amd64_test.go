package classicbugs

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/shrink"
)

// scheduleEdits change when the server does things, but not what it does. Each inserts a statement into main.go.
var scheduleEdits = []struct{ before, statement string }{
	{"verb, rest, _ :=", "time.Sleep(3 * time.Millisecond)"},
	{"argument, err := io.ReadAll", "time.Sleep(200 * time.Microsecond)"},
	{"argument, err := io.ReadAll", "time.Sleep(20 * time.Millisecond)"},
	{"var local store", "go func() { for range time.Tick(7 * time.Millisecond) { } }()"},
}

// BenchmarkSavedCases hunts and shrinks each bug as a test does, and reports the operations of the saved case. It then
// reports whether the case accepts the fix, and how many of the scheduleEdits its exact replay and its whole check accept.
func BenchmarkSavedCases(b *testing.B) {
	binary := buildCommand(b)
	var edited []string
	for _, edit := range scheduleEdits {
		edited = append(edited, editedTarget(b, edit.before, edit.statement))
	}
	for _, options := range commonBugs {
		b.Run(options, func(b *testing.B) {
			dir := b.TempDir()
			saved, size := savedCase(b, binary, dir, options)
			b.ReportMetric(float64(size.Operations), "operations")

			bug := strings.Index(options, "bug=")
			_, verdict := execute(b, binary, dir, "run", target(b, options[:bug]+"bug=none"), "--replay", saved)
			b.Log("fix: ", verdict)
			b.ReportMetric(count(strings.HasPrefix(verdict, "PASS: the fix is confirmed")), "fix-accepted")

			var replayPassed, accepted float64
			for _, file := range edited {
				_, verdict := execute(b, binary, dir, "run", file+":"+options, "--replay", saved)
				if strings.Contains(verdict, "similar runs") {
					b.Log("edit: ", verdict)
					replayPassed++
				} else if !strings.HasPrefix(verdict, "FAIL") {
					b.Error(verdict)
				}
				accepted += count(strings.HasPrefix(verdict, "PASS"))
			}
			b.ReportMetric(replayPassed, "edits-replay-passed")
			b.ReportMetric(accepted, "edits-accepted")
		})
	}
}

func count(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

// savedCase returns the directory and the size of a bug's shrunk run.
func savedCase(b *testing.B, binary, dir, options string) (string, shrink.Size) {
	b.Helper()
	if output, verdict := execute(b, binary, dir, "hunt", target(b, options), "--seed=1", "--seeds=100"); !strings.HasPrefix(verdict, "FAIL") {
		b.Fatal(output)
	}
	output, _ := execute(b, binary, dir, "shrink", "runs/latest", "--for=10s", "--json")
	var result struct {
		From, To shrink.Size
		Dir      string
	}
	if err := json.NewDecoder(strings.NewReader(output[max(strings.Index(output, "{"), 0):])).Decode(&result); err != nil || result.Dir == "" {
		b.Fatal(err, output)
	}
	b.Logf("from %v to %v", result.From, result.To)
	return result.Dir, result.To
}

// editedTarget returns the target file of a copy of the server that has one more statement.
func editedTarget(b *testing.B, before, statement string) string {
	b.Helper()
	dir := b.TempDir()
	yaml, unread := os.ReadFile("store.yaml")
	source, err := os.ReadFile("server/main.go")
	err = errors.Join(unread, err, os.CopyFS(filepath.Join(dir, "server"), os.DirFS("server")))
	if err != nil || !strings.Contains(string(source), before) {
		b.Fatalf("cannot insert before %q: %v", before, err)
	}
	for name, text := range map[string]string{
		"go.mod":         "module classic\n\ngo 1.26\n",
		"store.yaml":     string(yaml),
		"server/main.go": strings.NewReplacer(before, fmt.Sprint(statement, "; ", before), `"strings"`, `"strings"; "time"`).Replace(string(source)),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			b.Fatal(err)
		}
	}
	return filepath.Join(dir, "store.yaml")
}
