package fromfile

import (
	"strings"
	"testing"
)

func TestFunctions(t *testing.T) {
	data := map[string]any{"text": " a:B:7\n", "zero": integer(0), "none": nil}
	for source, want := range map[string]string{
		`contains "B:" .text`: "true", `contains "x" .none`: "false", `hasPrefix "a" .text`: "false", `trim .text | hasSuffix 7`: "true",
		`trim .text | trimPrefix "a:" | trimSuffix ":7"`: "B", `index (split ":" .text) 1`: "B", `fields "a  b"`: "[a b]",
		`trim .text | replace ":" "" | upper`: "AB7", `lower "aB"`: "ab", `default 3 .none`: "3", `default 3 ""`: "3", `default 3 .zero`: "0",
		`add (port "h:7000") 10000`: "17000", `sub 1 3`: "-2", `mul "6\n" 7`: "42", `div 7 2`: "3", `mod 7 2`: "1", `eq (add 1 1) 2`: "true",
	} {
		if got, err := fixed("{{" + source + "}}").fill(data); got != want || err != nil {
			t.Errorf("%s = %q, %v; want %q", source, got, err, want)
		}
	}
	for source, want := range map[string]string{
		`div 1 0`: "division by zero", `mod 1 .zero`: "division by zero", `add 1.5 1`: "not an integer", `add .none 1`: "not an integer",
		`add 9223372036854775807 1`: "64 bits",
	} {
		if _, err := fixed("{{" + source + "}}").fill(data); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", source, err, want)
		}
	}
}
