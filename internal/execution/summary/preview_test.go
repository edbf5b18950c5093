package summary

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
)

func TestPreviewIsShortAndEscaped(t *testing.T) {
	var out strings.Builder
	Preview(&out, anomaly.Violation{Sentence: "p1 read \x1b[2J" + strings.Repeat(" and more", 200)})
	text := out.String()
	if !strings.HasPrefix(text, `  p1 read \x1b[2J and`) || strings.Count(text, "\n") != 4 || !strings.HasSuffix(text, "[…]\n") {
		t.Errorf("got %q", text)
	}
}
