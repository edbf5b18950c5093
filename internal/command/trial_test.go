package command

import (
	"bytes"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestShellQuotesWhatAShellWouldChange(t *testing.T) {
	words := []string{"rashomon", "run", "raft:reads=local", "--nemesis", "rooms:n1,n2/n3", "--replay", "my runs/it's $HOME; `id`/nemesis.jsonl", "", "-1"}
	want := `rashomon run raft:reads=local --nemesis rooms:n1,n2/n3 --replay 'my runs/it'\''s $HOME; ` + "`id`" + `/nemesis.jsonl' '' -1`
	if got := shell(words); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

// A real shell splits the command line into the same words.
func TestShellIsUndoneByAShell(t *testing.T) {
	testtier.Full(t, "starts many shells")
	if _, err := exec.LookPath("sh"); err != nil {
		testtier.Missing(t, "no sh in PATH")
	}
	rapid.Check(t, func(t *rapid.T) {
		words := rapid.SliceOfN(rapid.StringMatching(`[a-z $'"\\*?~#!&|;<>()\[\]{}=\n\t-]{0,12}`), 1, 4).Draw(t, "words")
		got, err := exec.Command("sh", "-c", `printf '%s\000' `+shell(words)).Output()
		if err != nil {
			t.Fatal(err)
		}
		if split := strings.Split(strings.TrimSuffix(string(got), "\x00"), "\x00"); !slices.Equal(split, words) {
			t.Errorf("%q became %q", words, split)
		}
	})
}

// No number is silently taken for the default, and nothing is made before it is
// refused.
func TestNumbersThatNoTrialCanHaveAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, test := range []struct {
		flag   string
		values []string
		want   string // after the flag and the first value
	}{
		{"nodes", []string{"0", "-3", "65"}, "must be between 1 and 64"},
		{"concurrency", []string{"0", "-1", "10001"}, "must be between 1 and 10000; omit it for the default"},
		{"rate", []string{"0", "NaN", "Inf", "-Inf", "1e-300"}, "must be at least 0.001 operations per second, or -1 for no limit"},
		{"operations", []string{"0", "-1"}, "must be at least 1; omit it for no limit"},
		{"seed", []string{"0", "-1", "x"}, "must be at least 1; omit it for a random seed"},
		{"check-memory", []string{"0", "-1", "17592186044416"}, "must be between 1 and 16777216 MiB"},
		{"interval", []string{"0s", "-1s", "5"}, "must be a positive duration, such as 500ms"},
		{"warmup", []string{"0s", "-1s"}, "must be a positive duration, such as 500ms"},
		{"duration", []string{"0s", "-1s"}, "must be a positive duration, such as 500ms"},
		{"recovery", []string{"0s", "-1s"}, "must be a positive duration, such as 500ms"},
		{"timeout", []string{"0s", "-1s"}, "must be a positive duration, such as 500ms"},
		{"check-time", []string{"0s", "-1s"}, "must be a positive duration, such as 500ms"},
		{"repeat", []string{"0", "-1", "1001"}, "must be between 1 and 1000"},
	} {
		for i, value := range test.values {
			for _, command := range [][]string{{"run", "lww"}, {"compare", "lww", "raft"}, {"check", "."}, {"check-target", "lww"}} {
				checks := strings.HasPrefix(test.flag, "check-")
				if command[0] == "check" && !checks || command[0] == "run" && test.flag == "repeat" ||
					command[0] == "check-target" && test.flag != "nodes" && test.flag != "timeout" {
					continue
				}
				var out, errs bytes.Buffer
				code := rashomon.run(append(command, "--"+test.flag, value), &out, &errs)
				want := "rashomon: invalid --" + test.flag + " " + value + ": " + test.want + "\n"
				if told := errs.String(); code != exitUsage || strings.Count(told, "\n") != 1 || i == 0 && told != want {
					t.Errorf("%v --%s %s: exit code %d, %q; want %q", command, test.flag, value, code, told, want)
				}
			}
		}
	}
	if made, err := os.ReadDir("."); err != nil || len(made) > 0 {
		t.Errorf("left behind: %v, %v", made, err)
	}
}
