package site

import (
	"bytes"
	_ "embed"
	"html/template"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports"
)

// maxListed bounds the runs on a page; the others are still counted over time.
const maxListed = 200

//go:embed list.html
var listSource string

var listTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("list").Parse(listSource))
})

// fields are what runs are chosen by, as a query names it.
var fields = []struct {
	name string
	of   func(trial) string
}{
	{"system", func(t trial) string { return t.System }},
	{"workload", func(t trial) string { return t.Workload }},
	{"nemesis", func(t trial) string { return t.Nemesis }},
	{"world", func(t trial) string { return t.World }},
	{"verdict", func(t trial) string { return t.Judgement }},
}

// A listPage is what list.html shows.
type listPage struct {
	Fields            []field
	Text              string
	All, Chosen, More int  // runs
	Older             bool // some were not looked at
	Trend             *trend
	Trials            []trial
}

// A field is one of fields with the values that runs have.
type field struct {
	Name, Chosen string
	Values       []string
}

// list sends the runs that the request chooses, and how they turned out over time.
func (s *Site) list(w http.ResponseWriter, r *http.Request) {
	all, older, err := s.trials()
	if err != nil {
		http.Error(w, "cannot read the runs directory: "+reports.Clean(err.Error(), 300), http.StatusInternalServerError)
		return
	}
	page := listPage{All: len(all), Older: older, Text: r.URL.Query().Get("text")}
	chosen := all
	for _, f := range fields {
		shown := field{Name: f.name, Chosen: r.URL.Query().Get(f.name)}
		shown.Values = xslices.Filter(xslices.Distinct(xslices.Map(all, f.of)), func(value string) bool { return value != "" })
		slices.Sort(shown.Values)
		page.Fields = append(page.Fields, shown)
		chosen = slices.DeleteFunc(slices.Clone(chosen), func(t trial) bool { return shown.Chosen != "" && f.of(t) != shown.Chosen })
	}
	chosen = slices.DeleteFunc(chosen, func(t trial) bool {
		return !strings.Contains(strings.ToLower(t.Dir+" "+t.Anomaly+" "+t.Explain), strings.ToLower(page.Text))
	})
	page.Chosen, page.Trend = len(chosen), newTrend(chosen)
	page.Trials = chosen[:min(len(chosen), maxListed)]
	page.More = len(chosen) - len(page.Trials)

	var content bytes.Buffer
	if err := listTemplate().Execute(&content, page); err != nil {
		http.Error(w, "cannot render the page: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = content.WriteTo(w) // who is gone needs no page
}
