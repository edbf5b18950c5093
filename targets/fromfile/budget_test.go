package fromfile

import (
	"slices"
	"strings"
	"testing"
)

func TestRunawayTemplatesAreRefused(t *testing.T) {
	const large = `{{$a := printf "%999999d" 1}}`
	for _, source := range []string{
		`{{range 100000000000}}{{end}}`,
		`{{range 1000}}{{range 1000}}{{range 1000}}{{end}}{{end}}{{end}}`,
		`{{with 1}}{{if true}}{{range 0}}{{else}}{{range 100000000000}}{{continue}}{{end}}{{end}}{{end}}{{end}}`,
		`{{define "a"}}{{if lt . 50}}{{template "a" add . 1}}{{template "a" add . 1}}{{end}}{{end}}{{template "a" 0}}`,
		`{{$a := "x"}}` + strings.Repeat(`{{$a = print $a $a}}`, 40),
		`{{$a := "x"}}{{range 200}}{{$a = base64 $a}}{{end}}`,
		large + `{{range 100000}}{{$a}}{{end}}`,
		large + `{{replace " " $a $a}}`,
		large + `{{printf (replace " " "%[1]s" $a) $a}}`,
		large + `{{printf (replace " " "%999999d" $a)}}`,
	} {
		parsed, err := newText(source)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := parsed.fill(nil); err == nil || !strings.Contains(err.Error(), "the template") {
			t.Errorf("%.80s: got the error %v", source, err)
		}
	}
}

func TestAnswerMayReadALargeReply(t *testing.T) {
	const elements = 200_000
	parsed, err := newText(`ok{{range .Reply}} {{trimPrefix "v" .}}{{end}}`)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // Each execution has the whole budget.
		said, err := parsed.fill(reply{Reply: slices.Repeat([]any{"v1"}, elements)})
		if err != nil || said != "ok"+strings.Repeat(" 1", elements) {
			t.Fatalf("got %.40q, %v", said, err)
		}
	}
}
