package fromfile

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// Most answer templates are written for successful replies. Applied to an error, "ok {{.Reply.value}}" would say that
// the key does not exist, and the checker would rely on that. This file decides when an answer applies to an HTTP error.

// statusField matches .Status and $.Status, but not .Reply.Status.
var statusField = regexp.MustCompile(`[^\w)]\.Status\b`)

// mayFindNothing are the operations that can succeed on a missing key.
var mayFindNothing = []history.Kind{
	history.Read, history.ReadAll, history.ReadLog, history.Dequeue, history.Delete, history.Remove, kv.Get, kv.Range, kv.Delete,
}

// refusals are the statuses with which a server says that a precondition did not hold.
var refusals = []int{http.StatusNotFound, http.StatusConflict, http.StatusPreconditionFailed, http.StatusLocked}

// statusHint follows the default outcome of an error reply for which the answer was meant to yield ok.
const statusHint = "; to accept this reply, test .Status in the answer"

// missingKeyHint follows an error reply to the readiness check, which reads a key that does not exist.
const missingKeyHint = `; if this means that the key does not exist, begin the answer with {{if and (eq .Status %d) (contains "THE MESSAGE" .Reply)}}ok, or set ready: write`

// acceptedHint follows the status 202 for an add that is not known to be a job.
const acceptedHint = `; if this accepts a job that is done later, claim "at least once" or "exactly once"`

// answerTo returns the step's answer to a reply, or else the default one. The hint belongs after a resulting error.
func (s *step) answerTo(received *reply) (said, hint string, err error) {
	r := *received
	said, err = s.fillAnswer(received)
	isError := r.Status >= http.StatusMultipleChoices
	switch outcome, _ := splitAnswer(said); {
	case err != nil && !isError:
		return "", "", err
	case strings.TrimSpace(said) == "":
	case !isError || s.appliesToError(r, said):
		received.answered = true
		return said, "", nil
	case outcome == "ok" && !s.seesStatus && (r.operation() == "" || s.quotes(r)):
		hint = statusHint
	}
	if r.Status == http.StatusAccepted && r.operation() == history.Add {
		if r.jobs {
			return "ok", "", nil
		}
		hint = acceptedHint
	}
	readsMissingKey := strings.HasSuffix(r.Key, readyKey) && slices.Contains(mayFindNothing, r.operation())
	if readsMissingKey && (r.Status == http.StatusBadRequest || r.Status == http.StatusInternalServerError) {
		hint = fmt.Sprintf(missingKeyHint, r.Status)
	}
	r.Op = r.operation()
	said, err = s.usual.fill(r)
	return said, hint, err
}

// appliesToError reports whether what the template said about a reply with an error status was meant for such a reply.
func (s *step) appliesToError(r reply, said string) bool {
	outcome, values := splitAnswer(said)
	switch {
	case s.seesStatus: // It may still have taken its branch for successes, and found no value there.
		return outcome != "ok" || r.Status == http.StatusNotFound || len(values) > 0 || !strings.Contains(said, missingField)
	case outcome == "ok" && r.Status >= http.StatusInternalServerError:
		return false
	case r.operation() == "", outcome == "unknown", outcome == "unsupported": // The checker relies on none of these.
		return true
	case outcome == "ok" && r.leadsToResult && kvop.Kinds.Of(r.Op).Updates:
		return true
	case outcome == "no" && slices.Contains(refusals, r.Status):
		return true
	case outcome == "fail" && (r.Status < http.StatusInternalServerError || r.Status == http.StatusServiceUnavailable):
		// Other server errors are often timeouts, after which an update may still take effect.
		return true
	case outcome == "ok" && r.Status == http.StatusNotFound && slices.Contains(mayFindNothing, r.Op):
		isValue := func(word string) bool { return word != "@" && !strings.Contains(word, "=") } // unlike revision=9
		if !slices.ContainsFunc(values, isValue) {
			return true
		}
	}
	return s.quotes(r)
}

// unavailable matches the message of a server that cannot serve a request at present.
var unavailable = regexp.MustCompile(`(?i)leader|quorum|time(d )?out|deadline|unavailable|not ready|try again|busy`)

// overlookedError returns an error if the JSON reply to an operation has an error field that the answer does not
// read, and which says that the server is unavailable. Other messages may just mean that the key does not exist.
func (s *step) overlookedError(r reply) error {
	fields, isObject := r.Reply.(map[string]any)
	if !isObject || r.operation() == "" || s.seesStatus && !r.succeeded() {
		return nil
	}
	for _, name := range []string{"error", "Error", "err", "Err", "errors"} {
		if fields[name] != nil && !strings.Contains(s.Answer.source, name) && unavailable.MatchString(asText(fields[name])) {
			return fmt.Errorf("the reply reports an error (%s)", r.summary())
		}
	}
	return nil
}
