package command

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/fatih/color"
	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/reports"
)

// An output is the result of one invocation. A command records its result here. Command.run
// prints the JSON document and the summary or the verdict line once it knows the exit
// code, so neither can contradict that code.
type output struct {
	json     bool   // --json was given
	verdict  bool   // the command reaches a verdict if it is not interrupted
	document any    // what --json prints; nil if the command has no result
	reason   string // explains the verdict; empty if there is none
	verbose  bool   // --verbose was given
	short    bool   // the command prints a summary, and neither of those flags was given
	report   string // path of the HTML report, if any
	// brief replaces the verdict line, if short is set. Its verdict counts only if the exit code is 0,
	// with which shrink and explain end although the run fails.
	brief *summary.Summary
	// announced is the head of the summary, if that has been printed already.
	announced string
	// unescaped is standard error without the escaping of commands for CI runners.
	unescaped io.Writer
}

// summarize records a summary, and its reason for the verdict line.
func (o *output) summarize(s summary.Summary) {
	o.brief, o.reason = &s, s.Reason
}

// announce prints the verdict and the witness of a failure whose summary has to wait for its cause, and returns them. If the
// command prints no summary, it writes one line to standard error instead.
func announce(command *cobra.Command, s summary.Summary) string {
	o := outputOf(command)
	if !o.short {
		oneline.Fprintf(command.ErrOrStderr(), "%s: %s; see %s\n", s.Verdict, s.Reason, s.Path.Text)
		return ""
	}
	o.announced = s.Head()
	fmt.Fprintln(command.OutOrStdout(), colored(command.OutOrStdout(), s.Verdict, o.announced))
	return o.announced
}

// colored colors the verdict with which a text begins, if it goes to a terminal that shows colors.
func colored(out io.Writer, verdict, text string) string {
	rest, found := strings.CutPrefix(text, verdict+":")
	if !found || out != io.Writer(os.Stdout) { // Package color knows what that is.
		return text
	}
	return color.New(verdictColours[verdict], color.Bold).Sprint(verdict) + ":" + rest
}

// details returns the writer for what only --verbose prints.
func details(command *cobra.Command) io.Writer {
	if outputOf(command).verbose {
		return command.OutOrStdout()
	}
	return io.Discard
}

// next returns the row that suggests a command of this program.
func (c Command) next(words ...string) summary.Row {
	return summary.Row{Label: "next", Text: shell(append([]string{c.Name}, words...))}
}

type outputKey struct{}

// outputOf returns the place for the result of a running command.
func outputOf(command *cobra.Command) *output {
	if o, ok := command.Context().Value(outputKey{}).(*output); ok {
		return o
	}
	return &output{}
}

// resultAnnotation marks the commands that record an output.
const resultAnnotation = "rashomon-result"

// printsResult adds --json to a command whose RunE sets output.document. With the flag, the
// command's text is discarded. The argument describes the document in the help.
func printsResult(command *cobra.Command, document string) {
	asJSON := command.Flags().Bool("json", false, "print "+document+" as JSON instead of text")
	group(command.Flags(), outputFlags, "json")
	command.Annotations = map[string]string{resultAnnotation: document}
	run := command.RunE
	command.RunE = func(command *cobra.Command, args []string) error {
		outputOf(command).json = *asJSON
		if *asJSON {
			command.SetOut(io.Discard)
		}
		return run(command, args)
	}
}

// printsVerdict is printsResult for a command that also sets output.reason.
func printsVerdict(command *cobra.Command, document string) {
	printsResult(command, document)
	run := command.RunE
	command.RunE = func(command *cobra.Command, args []string) error {
		outputOf(command).verdict = true
		return run(command, args)
	}
}

// printsSummary is printsVerdict for a command that calls output.summarize. It adds --verbose.
func printsSummary(command *cobra.Command, document string) {
	printsVerdict(command, document)
	verbose := command.Flags().BoolP("verbose", "v", false, "print all details instead of a summary, and the verdict in the last line")
	group(command.Flags(), outputFlags, "verbose")
	run := command.RunE
	command.RunE = func(command *cobra.Command, args []string) error {
		asJSON, _ := command.Flags().GetBool("json") // printsVerdict has added it
		outputOf(command).verbose, outputOf(command).short = *verbose, !*verbose && !asJSON
		return run(command, args)
	}
}

// wantsJSON reports whether the command line has our --json, even if parsing stopped before it.
func wantsJSON(command *cobra.Command, args []string) bool {
	if command == nil || command.Annotations[resultAnnotation] == "" {
		return false
	}
	parsed, _ := command.Flags().GetBool("json")
	return parsed || slices.Contains(args, "--json")
}

// finish prints what ends the output. Failure is the error that ended the command, if any.
func (o *output) finish(stdout, stderr io.Writer, code int, failure error) error {
	if failure != nil && o.document == nil {
		o.document = map[string]string{"error": oneline.Error(failure)}
	}
	text := stdout
	if o.json {
		text = stderr
		encoder := json.NewEncoder(stdout)
		encoder.SetIndent("", "  ")
		if err := encoder.Encode(o.document); err != nil {
			return fmt.Errorf("cannot write the JSON output: %w", err)
		}
		if o.report != "" {
			oneline.Fprintf(stderr, "report         %s\n", o.report)
		}
	}
	word, reason := verdictWord(code), o.reason
	if failure != nil && (reason != "" || o.verdict && code == exitUndecided) {
		reason = reports.Clean(oneline.Error(failure), maxWhy)
	}
	if o.brief != nil && code == exitAsClaimed {
		word = o.brief.Verdict
	}
	switch {
	case o.short && reason != "":
		if o.brief == nil {
			o.brief = &summary.Summary{Reason: reason}
		}
		o.brief.Verdict = word
		if word == summary.Fail {
			o.brief.Announced = o.announced
		}
		if failure != nil {
			o.brief.Reason = reason
		}
		brief := o.brief.String()
		if isRedirected(text) {
			brief = o.brief.ForPipe()
		}
		fmt.Fprintln(text, colored(text, word, brief))
	case reason != "":
		fmt.Fprintf(text, "\n%s: %s\n", word, reports.Clean(reason, maxReason))
	}
	return nil
}

// isRedirected reports whether the output goes to a pipe or a file instead of a terminal.
func isRedirected(out io.Writer) bool {
	file, ok := out.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice == 0
}

var verdictColours = map[string]color.Attribute{summary.Pass: color.FgGreen, summary.Fail: color.FgRed, summary.Inconclusive: color.FgMagenta}

// verdictWord returns the verdict that an exit code stands for.
func verdictWord(code int) string {
	switch code {
	case exitAsClaimed:
		return summary.Pass
	case exitViolation:
		return summary.Fail
	}
	return summary.Inconclusive
}
