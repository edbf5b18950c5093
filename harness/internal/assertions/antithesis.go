package assertions

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
)

// An antithesisEvent is a line that an Antithesis SDK writes. Only assertions matter here.
type antithesisEvent struct {
	Assert *struct {
		// Hit is false if the assertion is only declared.
		Hit       *bool  `json:"hit"`
		MustHit   bool   `json:"must_hit"`
		Type      string `json:"assert_type"`
		Message   string `json:"message"`
		Condition bool   `json:"condition"`
		Location  struct {
			File     string `json:"file"`
			Line     int    `json:"begin_line"`
			Class    string `json:"class"`
			Function string `json:"function"`
		} `json:"location"`
		Details json.RawMessage `json:"details"`
	} `json:"antithesis_assert"`
}

// cgoAssertion is the Go SDK's own. It fails in every program that is built without cgo.
const cgoAssertion = "Go application under test compiled with CGO enabled"

// maxEvent limits the bytes of a line of the SDK's output.
const maxEvent = 256 << 20

// stringOrNonFinite matches a JSON string, or a number that JSON lacks, as Python and C++ spell it.
var stringOrNonFinite = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|-?(?i:inf(?:inity)?|nan)`)

// quoteNonFinite turns infinities and NaNs into strings.
func quoteNonFinite(line []byte) []byte {
	return stringOrNonFinite.ReplaceAllFunc(line, func(token []byte) []byte {
		if token[0] == '"' {
			return token
		}
		return fmt.Appendf(nil, "%q", token)
	})
}

// ScanAntithesis reads a file of an Antithesis SDK. It records an error for whatever it cannot understand.
func (t *Tally) ScanAntithesis(node string, output io.Reader) error {
	lines := bufio.NewScanner(output)
	lines.Buffer(nil, maxEvent)
	for lines.Scan() {
		line := bytes.Trim(lines.Bytes(), "\ufeff")
		if !json.Valid(line) {
			line = quoteNonFinite(line)
		}
		if err := t.scanEvents(node, line); err != nil {
			t.AddError(fmt.Sprintf("the Antithesis SDK of %s wrote the malformed line %.100q: %v", node, lines.Bytes(), err))
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return fmt.Errorf("the Antithesis SDK of %s wrote a line of more than %d MiB", node, maxEvent>>20)
	}
	return lines.Err()
}

// scanEvents reads one line. It may have several events, because some SDKs write the newline separately.
func (t *Tally) scanEvents(node string, line []byte) error {
	for events := json.NewDecoder(bytes.NewReader(line)); ; {
		var event antithesisEvent
		switch err := events.Decode(&event); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case event.Assert == nil:
		case event.Assert.Hit == nil:
			return errors.New(`the assertion has no field "hit"`)
		default:
			t.addAntithesis(node, event)
		}
	}
}

func (t *Tally) addAntithesis(node string, event antithesisEvent) {
	a := event.Assert
	k, holds := key{history.Always, clip(a.Message)}, a.Condition
	switch a.Type {
	case "always":
	case "sometimes":
		k.kind = history.Sometimes
	case "reachability":
		holds = a.MustHit
		if a.MustHit {
			k.kind = history.Sometimes
		}
	default:
		t.AddError(fmt.Sprintf("the assertion %q of %s has the unknown type %q", k.name, node, clip(a.Type)))
		return
	}
	if a.Message == cgoAssertion || !*a.Hit && k.kind == history.Always {
		return
	}
	details := string(a.Details)
	if details == "null" || details == "{}" {
		details = ""
	}
	found := t.add(node, k, holds && *a.Hit, clip(t.secrets.Mask(details)))
	if found != nil && (found.Location == "" || found.Node == node && found.Failed == 1 && !holds) {
		switch at := a.Location; {
		case at.File != "" && at.Line > 0:
			dir, file := path.Split(at.File)
			found.Location = clip(fmt.Sprintf("%s:%d", path.Join(path.Base(dir), file), at.Line))
		case at.Function != "function": // Without its instrumentor, Java's SDK gives each field its own name as the value.
			found.Location = clip(strings.Trim(at.Class+"."+at.Function, "."))
		default:
			found.Location = ""
		}
		found.Unlocated = found.Location == ""
	}
}
