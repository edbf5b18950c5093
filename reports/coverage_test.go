package reports

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

func TestCoverageSection(t *testing.T) {
	entry := staleRaft()
	entry.Result.Coverage = []counts.Coverage{
		{Name: "partition", Faults: 3, Reach: counts.Reached, Detail: "1,204 packets blocked"},
		{Name: "powerloss", Faults: 2, Reach: counts.Unreachable, Detail: "the faulted disk saw no write except to <b>\x1b.log"},
	}
	var text, html strings.Builder
	Text(&text, entry.Run, entry.Result)
	page, err := view.NewPage(entry)
	if err == nil {
		err = page.Render(&html)
	}
	if err != nil {
		t.Fatal(err)
	}
	for report, file := range map[string]string{text.String(): `<b>\x1b.log`, html.String(): `&lt;b&gt;\x1b.log`} {
		for _, want := range []string{"1,204 packets blocked", "UNREACHABLE", "no write except to " + file} {
			if !strings.Contains(report, want) {
				t.Errorf("the report that starts with %.20q lacks %q", report, want)
			}
		}
	}
}
