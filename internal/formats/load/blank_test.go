package load

import (
	"io"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

// endless repeats a text.
type endless string

func (e endless) Read(p []byte) (int, error) {
	return copy(p, strings.Repeat(string(e), len(p)/len(e)+1)), nil
}

func TestEndlessBlankLinesAreRefused(t *testing.T) {
	const operation = `{:type :invoke, :f :read, :process 0, :value nil}`
	for _, start := range []string{"", `{"rashomon":"history","version":2}`, operation, "[" + operation, "w(1,1,1,1)", "INFO starting"} {
		for _, blank := range []endless{"\n", " \r\n"} {
			_, err := Read(io.MultiReader(strings.NewReader(start+"\n"), blank), "input", Options{})
			if err == nil || !strings.Contains(err.Error(), "1 MiB of blank lines") {
				t.Errorf("%q and %q: got the error %v", start, blank, err)
			}
		}
	}
}

func TestClojureValuesBeyondEDN(t *testing.T) {
	for _, value := range []string{`#'store.client/read!`, `^{:line 3} [1]`, `^:private #'a/b`, `#^String name`} {
		text := "{:type :invoke, :f :write, :process 0, :value 1}\n{:type :fail, :f :write, :process 0, :error {:in " + value + "}, :value 1}\n"
		result, err := Read(strings.NewReader(text), "input", Options{})
		if err != nil || len(result.Run.History.Operations) != 1 || result.Run.History.Operations[0].Outcome != history.Fail {
			t.Errorf("%s: got %+v, %v", value, result.Run, err)
		}
	}
}
