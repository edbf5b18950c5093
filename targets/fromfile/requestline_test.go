package fromfile

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestRequestLinesAreEscaped(t *testing.T) {
	q := question{Key: "a#b /c?d&e=f+%41é", Values: []int64{1, 2}, Options: map[string]string{
		"odd": "x#y z?&", "prefix": "/v1/kv", "query": "stale=1&wait=2", "suffix": "?stale", "method": "PUT", "request": "GET /a b",
	}}
	const inPath, inQuery = "a%23b%20%2Fc%3Fd&e=f+%2541%C3%A9", "a%23b%20/c%3Fd%26e%3Df%2B%2541%C3%A9"
	for source, want := range map[string]string{
		"GET /k/{{.Key}}?k={{.Key}}&n=1":                 "GET /k/" + inPath + "?k=" + inQuery + "&n=1",
		"GET /k?{{range .Values}}v={{.}}&{{end}}":        "GET /k?v=1&v=2&",
		"GET /k/{{with .Key}}{{.}}{{end}}":               "GET /k/" + inPath,
		"GET /{{.Options.odd}}/k?o={{.Options.odd}}":     "GET /x%23y%20z?&/k?o=x%23y%20z?&",
		"GET {{.Options.prefix}}/k?{{.Options.query}}":   "GET /v1/kv/k?stale=1&wait=2",
		"{{.Options.method}} /k{{.Options.suffix}}\n":    "PUT /k?stale",
		"{{.Options.request}}":                           "GET /a%20b",
		"GET /k?k={{urlquery .Key}}":                     "GET /k?k=a%23b+%2Fc%3Fd%26e%3Df%2B%2541%C3%A9",
		`GET /{{printf "k/%d?n=%d" 1 2}}`:                "GET /k/1?n=2",
		"GET /k?a={{raw .Options.query}}":                "GET /k?a=stale=1&wait=2",
		`GET /k?v={{base64 "~~~~"}}&done=100%25&tag=#1%`: "GET /k?v=fn5%2Bfg%3D%3D&done=100%25&tag=%231%25",
	} {
		parsed, err := newText(source)
		if err != nil {
			t.Fatal(err)
		}
		line, err := newRequestLine(parsed)
		if err != nil {
			t.Fatal(err)
		}
		if method, target, err := line.fill(q); err != nil || method+" "+target != want {
			t.Errorf("%s:\n got %s %s, %v\nwant %s", source, method, target, err, want)
		}
	}
}

func TestOptionsArePartsOfTheURL(t *testing.T) {
	values := map[string]string{"q": "?consistent=true", "level": "none&freshness=1s", "verb": "get?stale=1", "coded": "a%2Fb"}
	q := question{Key: "a/b?", Values: []string{"x&y"}, Options: values, Settings: values}
	const key, consistent = "/a%2Fb%3F", "/a%2Fb%3F?consistent=true"
	for source, want := range map[string]string{
		"/{{.Key}}{{with .Options.q}}{{.}}{{end}}":                          consistent,
		"/{{.Key}}{{with .Settings}}{{.q}}{{end}}":                          consistent,
		"{{$q := .Options.q}}/{{.Key}}{{$q}}":                               consistent,
		`{{$q := ""}}{{if .Key}}{{$q = $.Options.q}}{{end}}/{{.Key}}{{$q}}`: consistent,
		`/{{.Key}}{{index .Options "q" | lower}}`:                           consistent,
		`/{{print .Key .Options.q}}`:                                        consistent,
		`{{define "q"}}{{.}}{{end}}/{{.Key}}{{template "q" .Options.q}}`:    consistent,
		`/{{with .Options.q}}{{$.Key}}{{.}}{{end}}`:                         consistent,
		"/?level={{.Options.level}}":                                        "/?level=none&freshness=1s",
		`/?{{range split "&" .Settings.level}}{{.}};{{end}}`:                "/?none;freshness=1s;",
		"/{{.Key}}/{{.Options.verb}}":                                       key + "/get?stale=1",
		"/{{.Options.coded}}":                                               "/a%2Fb",
		`{{printf "/%s?v=%s" .Key .Value}}`:                                 key + "?v=x%26y",
		"/{{$k := upper .Key}}{{$k}}?v={{.Value}}":                          "/A%2FB%3F?v=x%26y",
	} {
		line, err := newRequestLine(text{source: "GET " + source})
		if err != nil {
			t.Fatal(err)
		}
		if _, target, err := line.fill(q); err != nil || target != want {
			t.Errorf("%s: got %s, %v; want %s", source, target, err, want)
		}
	}
}

func TestHTTPErrorsQuoteTheBody(t *testing.T) {
	nodes := fleet{t: t, addresses: []string{serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprintf(w, "no quorum\nfor %s\x1b%s", r.URL.Query().Get("key"), strings.Repeat(".", 5000))
	})}}
	for answer, want := range map[string]string{
		"":           `HTTP status 503: no quorum for a#b\x1b...`,
		"fail":       `(HTTP status 503: no quorum for a#b\x1b...`,
		"fail: busy": `busy (HTTP status 503: no quorum for a#b\x1b...`,
	} {
		client := nodes.client(fmt.Sprintf("{read: {http: 'GET /?key={{.Key}}', answer: %q}}", answer))
		_, err := client.Invoke(t.Context(), history.Operation{Kind: history.Read, Key: "a#b"})
		if err == nil || !strings.Contains(err.Error(), want) || len(err.Error()) > 300 {
			t.Errorf("%q: %v; want %q", answer, err, want)
		}
	}
}
