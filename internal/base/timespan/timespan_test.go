package timespan

import (
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"90s":     90 * time.Second,
		"10d":     240 * time.Hour,
		"1.5d":    36 * time.Hour,
		"1d2h30m": 26*time.Hour + 30*time.Minute,
	} {
		if got, err := Parse(text); got != want || err != nil {
			t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "d", ".d", "10", "1d2", "1d-2h", "1d1d", "2h1d", "10days", "200000d", "106751d24h"} {
		if got, err := Parse(text); err == nil {
			t.Errorf("%s: got %v, want an error", text, got)
		}
	}
}
