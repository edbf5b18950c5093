package oneline

import "testing"

func TestWithoutCommands(t *testing.T) {
	for text, want := range map[string]string{
		"::warning::x":                     `\x3a:warning::x`,
		"a\n \t ::error file=a::x\nb":      "a\n \t " + `\x3a:error file=a::x` + "\nb",
		"\u00a0::stop-commands::x":         "\u00a0" + `\x3a:stop-commands::x`,
		"n1 logged ##[error]x and ##vso[y": `n1 logged ##\x5berror]x and ##vso\x5by`,
		"n1 logged ::warning::x":           "n1 logged ::warning::x",
		"::1 is std::string\n## a heading": `\x3a:1 is std::string` + "\n## a heading",
		"  ::1 refused":                    "  ::1 refused",
	} {
		if got := WithoutCommands(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
		if again := WithoutCommands(want); again != want {
			t.Errorf("%q is escaped twice: %q", want, again)
		}
	}
	if got, want := Lines("log:\n::warning::x"), "log:\n"+`\x3a:warning::x`; got != want {
		t.Errorf("Lines returned %q, want %q", got, want)
	}
}
