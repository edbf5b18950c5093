package command

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/reports"
)

// An output is the result of one invocation. A command prints its text as usual and records the
// result here. Command.run prints the JSON document and the verdict line once it knows the exit
// code, so neither can contradict that code.
type output struct {
	json     bool   // --json was given
	verdict  bool   // the command reaches a verdict if it is not interrupted
	document any    // what --json prints; nil if the command has no result
	reason   string // explains the verdict; empty if there is none
	word     string // starts the last line after a success, instead of PASS
	report   string // path of the HTML report, if any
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
		if outputOf(command).json = *asJSON; *asJSON {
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
	reason := o.reason
	if failure != nil && (reason != "" || o.verdict && code == exitUndecided) {
		reason = reports.Clean(oneline.Error(failure), maxWhy)
	}
	if reason != "" {
		word := verdictWord(code)
		if code == exitAsClaimed && o.word != "" {
			word = o.word
		}
		fmt.Fprintf(text, "\n%s: %s\n", word, reports.Clean(reason, maxReason))
	}
	return nil
}

// verdictWord starts the last line of the output.
func verdictWord(code int) string {
	switch code {
	case exitAsClaimed:
		return "PASS"
	case exitViolation:
		return "FAIL"
	}
	return "INCONCLUSIVE"
}
