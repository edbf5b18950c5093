package gotest

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/rashomon-io/rashomon/internal/base/github"
)

func TestShowInActions(t *testing.T) {
	page := filepath.Join(t.TempDir(), "summary.md")
	t.Setenv("GITHUB_STEP_SUMMARY", page)
	read, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout := os.Stdout
	os.Stdout = write
	t.Setenv("GITHUB_ACTIONS", "")
	ShowInActions(t, github.Error, "FAIL", "elsewhere")
	t.Setenv("GITHUB_ACTIONS", "true")
	ShowInActions(t, "", "PASS", "PASS: fine")
	ShowInActions(t, github.Error, "FAIL", "FAIL: 100%\n\n```<b>")
	os.Stdout = stdout
	if err := write.Close(); err != nil {
		t.Fatal(err)
	}
	if log, _ := io.ReadAll(read); string(log) != "::error title=TestShowInActions%3A FAIL::FAIL: 100%25%0A%0A```<b>\n" {
		t.Errorf("the log is %q", log)
	}
	const want = "### TestShowInActions: PASS\n\n    PASS: fine\n\n### TestShowInActions: FAIL\n\n    FAIL: 100%\n    \n    ```<b>\n\n"
	if got, _ := os.ReadFile(page); string(got) != want {
		t.Errorf("the summary is %q", got)
	}
}
