package history

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"unicode/utf8"
)

// replacedInvalidUTF8 reports whether json.Marshal replaced bytes that are not UTF-8 when it wrote v as text.
// The replacement is also a valid character, so only a strict encoder can distinguish the two.
func replacedInvalidUTF8(v any, text []byte) bool {
	if !bytes.ContainsRune(text, utf8.RuneError) {
		return false
	}
	_, err := jsonv2.Marshal(v, json.DefaultOptionsV1(), jsontext.AllowInvalidUTF8(false))
	return err != nil
}
