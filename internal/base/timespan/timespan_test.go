package timespan

import (
	"strings"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"90s":           90 * time.Second,
		"10d":           240 * time.Hour,
		"1.5d":          36 * time.Hour,
		"1d2h30m":       26*time.Hour + 30*time.Minute,
		"5 s":           5 * time.Second,
		" 500\u00a0MS ": 500 * time.Millisecond,
		"1 m 30 s":      90 * time.Second,
		"2 Minutes":     2 * time.Minute,
		"-1 h":          -time.Hour,
		"1y2w3d":        382 * 24 * time.Hour,
	} {
		if got, err := Parse(text); got != want || err != nil {
			t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
		}
		usual := Usual(text)
		if got, _ := Parse(usual); got != want || strings.ContainsAny(usual, " \u00a0Mwy") {
			t.Errorf("%s: the usual spelling is %q", text, usual)
		}
	}
	for _, text := range []string{"", "d", ".d", "10", "1d2", "1d-2h", "1d1d", "2h1d", "10days", "200000d", "106751d24h",
		"1 5s", "1 m s", "1. 5s", "5 s 0", "- 5s", "--5s", "-", " ", "5 months", "1,5 s", "1m -5s"} {
		if got, err := Parse(text); err == nil {
			t.Errorf("%s: got %v, want an error", text, got)
		}
	}
}
