//go:build !goexperiment.jsonv2

package history

import "bytes"

// replacedInvalidUTF8 reports whether json.Marshal replaced bytes that are not UTF-8 when it wrote a value as text.
// With GOEXPERIMENT=nojsonv2, it escapes the replacement character only in that case.
func replacedInvalidUTF8(_ any, text []byte) bool {
	unslashed := bytes.ReplaceAll(text, []byte(`\\`), nil)
	return bytes.Contains(unslashed, []byte(`\ufffd`))
}
