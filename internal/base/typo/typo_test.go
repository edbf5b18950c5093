package typo

import "testing"

func TestInText(t *testing.T) {
	const log = "12:00 n1: became leader in term 3\n12:01 n1: sent a snapshot\n"
	for phrase, want := range map[string]string{
		"became laeder":      "became leader",
		"Became leader":      "became leader",
		"snapshott":          "snapshot",
		"became leader":      "",
		"installed snapshot": "",
		"n2":                 "",
		"":                   "",
	} {
		if got := InText(phrase, log); got != want {
			t.Errorf("%q: got %q, want %q", phrase, got, want)
		}
	}
}
