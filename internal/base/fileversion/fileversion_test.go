package fileversion

import (
	"errors"
	"testing"
)

func TestCheck(t *testing.T) {
	for text, newer := range map[string]bool{
		`{"version":2}`:                         false,
		`{"version":3}`:                         true,
		`{"version":2.5}`:                       true,
		`{"version":99999999999999999999}`:      true,
		`{"verdict":{"version":1},"version":3}`: true,
		`{"verdict":{"version":3},"version":1}`: false,
		`{"version":3,"verdict":"val`:           true,
		"\ufeff{\r\n\t\"version\": 3\r\n}":      true,
		`{"version":`:                           false,
		`[3]`:                                   false,
		``:                                      false,
	} {
		if err := Check([]byte(text), 2); errors.Is(err, ErrNewer) != newer {
			t.Errorf("Check(%q) = %v, want newer: %t", text, err, newer)
		}
	}
}
