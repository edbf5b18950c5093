package stacks

import (
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
)

// labelWord matches the key or the value of a label. The runtime quotes it only if it has unusual characters.
const labelWord = `([\w./]*|"(?:[^"\\]|\\.)*")`

// goLabel matches one label in the header of a goroutine, such as `goroutine 7 [select] {job: "a b", node: n1}:`.
var goLabel = lazy.Regexp(labelWord + `: ` + labelWord + `[,}]`)

// Label returns the value of a runtime/pprof label of the goroutine whose stack trace begins the text.
func Label(stack, key string) (value string, found bool) {
	header, _, _ := strings.Cut(stack, "\n")
	_, labels, _ := strings.Cut(header, "] {")
	for _, label := range goLabel().FindAllStringSubmatch(labels, -1) {
		if unquote(label[1]) == key {
			return unquote(label[2]), true
		}
	}
	return "", false
}

func unquote(word string) string {
	if text, err := strconv.Unquote(word); err == nil {
		return text
	}
	return word
}
