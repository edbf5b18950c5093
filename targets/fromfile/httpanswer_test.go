package fromfile

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestAnswersToHTTPErrors(t *testing.T) {
	const (
		value    = `ok {{.Reply.value}}`
		notFound = `{{if contains "not found" .Reply}}ok{{end}}`
		swapped  = `{{if .Reply.swapped}}ok{{else}}no{{end}}`
		failure  = `{"error":"oops"}`
	)
	for _, test := range []struct {
		kind       history.Kind
		answer     string
		status     int
		body, want string
	}{
		{history.Read, value, 200, `{"value":7}`, "ok [7]"},
		{history.Read, value, 200, `{"error":"no such key"}`, "ok []"},
		{history.Read, value, 200, `{"error":"not the leader"}`, "unknown"},
		{history.Read, value, 307, failure, "unknown"},
		{history.Read, value, 401, "who?", "fail"},
		{history.Read, value, 404, "no such key", "ok []"},
		{history.Read, value, 404, `{"value":0}`, "ok []"},
		{history.Read, value, 429, failure, "fail"},
		{history.Read, value, 503, failure, "unknown"},
		{history.Read, `ok {{.Reply}}`, 404, "no such key", "ok []"},
		{history.Read, `ok {{.Reply.Status}}`, 503, failure, "unknown"},
		{history.Read, `ok {{range .Reply.kvs}}{{.value}}{{end}}`, 403, failure, "fail"},
		{history.Read, notFound, 400, "key not found", "ok []"},
		{history.Read, notFound, 500, "key not found", "unknown" + statusHint},
		{history.Read, `{{if eq .Status 500}}` + notFound + `{{end}}`, 500, "key not found", "ok []"},
		{history.Read, `{{if eq .Status 404}}ok{{else}}` + value + `{{end}}`, 503, failure, "unknown"},
		{history.Dequeue, value, 404, failure, "ok []"},
		{history.Write, "ok", 202, "", "ok []"},
		{history.Write, "ok", 404, "", "fail"},
		{history.Write, "unknown", 400, "", "unknown"},
		{history.Write, "", 200, `{"error":"timed out"}`, "unknown"},
		{history.Write, `{{if .Reply.error}}fail{{end}}`, 500, failure, "unknown"},
		{history.Write, `{{if eq .Reply.error "oops"}}fail{{end}}`, 500, failure, "fail"},
		{history.CompareAndSet, swapped, 409, failure, "no"},
		{history.CompareAndSet, swapped, 429, failure, "unknown"},
		{history.Write, "", 429, failure, "unknown"},
		{history.Write, "", 406, failure, "unknown"},
		{history.Write, "", 460, failure, "unknown"},
		{history.Write, "", 422, failure, "fail"},
		{history.Write, `{{if eq .Status 429}}fail{{end}}`, 429, failure, "fail"},
		{history.CompareAndSet, swapped, 503, failure, "unknown"},
		{history.CompareAndSet, `{{if eq .Reply.code 101}}no{{end}}`, 400, `{"code":101}`, "no"},
		{history.CompareAndSet, `{{if eq .Reply.code 10}}ok{{else}}no{{end}}`, 400, `{"code":101}`, "fail"},
		{history.Write, `{{if find "not (?:the )?leader" .Reply}}fail{{end}}`, 500, "not leader", "fail"},
		{history.Write, `{{if eq .Status 409}}fail{{end}}`, 409, "", "fail"},
		{history.Write, "ok", 409, "", "unknown"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(test.status)
			fmt.Fprint(w, test.body)
		}))
		client := open(t, server, fmt.Sprintf("{%s: {http: GET /, answer: '%s'}}", test.kind, test.answer))
		output, err := client.Invoke(t.Context(), history.Operation{Kind: test.kind, Key: "k", Input: history.Ints(1, 2)})
		server.Close()
		got := "unknown"
		switch {
		case err == nil:
			got = fmt.Sprint("ok ", output.Ints())
		case errors.Is(err, harness.ErrPrecondition):
			got = "no"
		case harness.IsDefinite(err):
			got = "fail"
		case strings.HasSuffix(err.Error(), statusHint):
			got += statusHint
		}
		if got != test.want {
			t.Errorf("%+v: got %s (%v)", test, got, err)
		}
	}
}

func TestRedirectAfterAnUpdate(t *testing.T) {
	for _, test := range []struct {
		status   int
		location string
		ok       bool
	}{
		{http.StatusSeeOther, "/result", true},
		{http.StatusFound, "/result", true},
		{http.StatusSeeOther, "http://127.0.0.1:1/", false}, // perhaps the leader
		{http.StatusMovedPermanently, "/new", false},
	} {
		server := httptest.NewServer(http.RedirectHandler(test.location, test.status))
		_, err := open(t, server, "{write: {http: PUT /, answer: ok}}").Invoke(t.Context(), history.Operation{Kind: history.Write, Input: history.Ints(1)})
		server.Close()
		if (err == nil) != test.ok || harness.IsDefinite(err) {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}
