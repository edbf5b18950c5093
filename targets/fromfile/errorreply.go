package fromfile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"github.com/rashomon-io/rashomon/harness"
)

// errorField matches .Error and $.Error, but not .Reply.Error.
var errorField = regexp.MustCompile(`[^\w)]\.Error\b`)

// answerUses reports whether the step's answer uses a field.
func (s *step) answerUses(field *regexp.Regexp) bool {
	return !s.Answer.isEmpty() && slices.ContainsFunc(s.Answer.template.Templates(), func(t *template.Template) bool {
		return t.Tree != nil && field.MatchString(t.Root.String())
	})
}

// readError is read for an error reply. If the answer yields nothing for it, the result is failure.
// An answer without .Error was written for successful replies, and never sees an error reply.
func (s *step) readError(r *reply, failure error) ([]string, error) {
	if r.Error == "" || !s.seesErrors {
		return nil, failure
	}
	said, err := s.fillAnswer(r)
	if err != nil || strings.TrimSpace(said) == "" { // the template may have gone on to the missing .Reply
		return nil, failure
	}
	said, _ = cutServedBy(said)
	return parseOutcome(said, r.Error)
}

// checkErrorHandling rejects an answer that takes an error it has never heard of for a result.
// The checker would rely on that result.
func (s *step) checkErrorHandling(example question) error {
	const unheardOf = "something went wrong"
	_, err := s.readError(&reply{question: example, Error: unheardOf}, errors.New(unheardOf))
	if err != nil && !errors.Is(err, harness.ErrPrecondition) {
		return nil
	}
	return s.Answer.wrong(fmt.Errorf("this answer yields ok or no for any error reply; yield nothing for unexpected errors, as in %s",
		`'{{if contains "duplicate" .Error}}no{{else if not .Error}}ok{{end}}'`))
}
