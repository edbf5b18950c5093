package fromfile

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

// readFrom performs a read with this step against the handler.
func readFrom(t *testing.T, step string, handler http.HandlerFunc) (history.Value, error) {
	t.Helper()
	server := httptest.NewServer(handler)
	defer server.Close()
	target, err := Target(write(t, "name: store\nprogram: [stored]\nclient:\n  write: {http: PUT /}\n  read: "+step+"\n"))
	if err != nil {
		t.Fatal(err)
	}
	client, err := target.Open(t.Context(), web{address: server.Listener.Addr().String()}, "n1")
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	return client.(workloads.AnyClient).Invoke(t.Context(), history.Operation{Kind: history.Read, Key: "x"})
}

func TestNumbersInAnswers(t *testing.T) {
	const body = `{"zero": 0, "fraction": 0.0, "one": 1, "half": 0.5, "text": "1", "padded": "01", "yes": true, "list": [{"n": 0}],
		"big": 18446744073709551615, "near": 18446744073709551614, "huge": 1e999999999}`
	reply := func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, body) }
	for condition, want := range map[string]bool{
		`.Reply.zero`:                           false,
		`.Reply.fraction`:                       false,
		`(index .Reply.list .Reply.zero).n`:     false,
		`.Reply.one`:                            true,
		`.Reply.half`:                           true,
		`.Reply.huge`:                           true,
		`eq .Reply.one 1`:                       true,
		`eq .Reply.one 0 2 1`:                   true,
		`eq .Reply.one 1.0`:                     true,
		`eq .Reply.one "1"`:                     true,
		`eq .Reply.one "one"`:                   false,
		`eq .Reply.text 1`:                      true,
		`eq .Reply.text .Reply.padded`:          false,
		`eq .Reply.missing 0`:                   false,
		`eq .Reply.missing .Reply.absent`:       true,
		`eq .Reply.yes true`:                    true,
		`eq .Reply.big .Reply.near`:             false,
		`eq .Op "read"`:                         true,
		`eq (printf "%s" .Reply.one) "1"`:       true,
		`ne .Reply.zero 0`:                      false,
		`gt .Reply.big .Reply.near`:             true,
		`gt .Reply.one "0"`:                     true,
		`lt .Reply.half .Reply.one`:             true,
		`and (ge .Status 200) (le .Status 200)`: true,
	} {
		got, err := readFrom(t, fmt.Sprintf(`{http: GET /, answer: 'ok {{if %s}}1{{end}}'}`, condition), reply)
		if err != nil || (got.Len() == 1) != want {
			t.Errorf("%s: got %v, %v; want %t", condition, got, err, want)
		}
	}
	for _, condition := range []string{`eq .Reply.yes 1`, `lt .Reply.missing 1`, `eq .Reply.list 1`} {
		if got, err := readFrom(t, fmt.Sprintf(`{http: GET /, answer: 'ok {{if %s}}1{{end}}'}`, condition), reply); err == nil {
			t.Errorf("%s: got %v, want an error", condition, got)
		}
	}
}

func TestHostHeader(t *testing.T) {
	for _, name := range []string{"Host", "host"} {
		got, err := readFrom(t, `{http: GET /, headers: {`+name+`: "{{.Key}}.example"}}`, func(w http.ResponseWriter, r *http.Request) {
			if r.Host == "x.example" {
				io.WriteString(w, "7")
			}
		})
		if err != nil || !got.Equal(history.Ints(7)) {
			t.Errorf("%s: got %v, %v; the server did not see the header", name, got, err)
		}
	}
}
