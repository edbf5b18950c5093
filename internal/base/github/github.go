// Package github shows results on the pages of GitHub Actions, with the workflow commands that
// https://docs.github.com/en/actions/reference/workflows-and-actions/workflow-commands describes.
package github

import (
	"fmt"
	"io"
	"os"
	"strings"
)

// Running reports whether this process is part of a job.
func Running() bool { return os.Getenv("GITHUB_ACTIONS") == "true" }

// A Level is the severity of an annotation.
type Level string

// The levels.
const (
	Error   Level = "error"
	Warning Level = "warning"
)

var (
	escapeMessage  = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	escapeProperty = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
	escapeMarkdown = strings.NewReplacer(
		"<", "&lt;", "&", "&amp;", // HTML
		"*", `\*`, "_", `\_`, "~", `\~`, "`", "\\`", // styles
		"[", `\[`, "!", `\!`, "|", `\|`, `\`, `\\`,
	)
)

// Annotate writes the line that shows a message beside the change. Like other output, it ignores write errors.
func Annotate(log io.Writer, level Level, title, message string) {
	_, _ = fmt.Fprintf(log, "::%s title=%s::%s\n", level, escapeProperty.Replace(title), escapeMessage.Replace(message))
}

// Plain returns Markdown that shows one line of text as it is.
func Plain(text string) string { return escapeMarkdown.Replace(text) }

// AddToSummary appends Markdown to the job's summary, if there is one. Other processes may do so at the same time.
func AddToSummary(markdown string) error {
	const variable = "GITHUB_STEP_SUMMARY"
	path := os.Getenv(variable)
	if path == "" {
		return nil
	}
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("%s: %w", variable, err)
	}
	if _, err := file.WriteString(markdown); err != nil {
		_ = file.Close()
		return fmt.Errorf("%s: %w", variable, err)
	}
	return file.Close()
}
