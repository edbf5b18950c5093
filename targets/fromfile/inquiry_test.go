package fromfile

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// leads is a client that knows that n2 leads, in the term 7.
const leads = `while read -r line; do
	id=${line#*\"id\":}
	outcome=ok value=null
	case $line in
	*'"op":"open"'*) seat=$line ;;
	*'"op":"leader"'*) case $seat in *'"node":"n2"'*) value=7 ;; *) outcome=no ;; esac ;;
	esac
	echo "{\"id\":${id%%,*},\"outcome\":\"$outcome\",\"value\":$value}"
done`

// Whether nodes are ready is asked by a step, and who leads by the program of clients.
func TestInquiries(t *testing.T) {
	healthy := false
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !healthy || r.URL.Path != "/health" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	path := write(t, "name: store\nprogram: [stored]\nclient: [sh, ask.sh]\nready: {http: GET /health}\nleader: client")
	if err := os.WriteFile(filepath.Join(filepath.Dir(path), "ask.sh"), []byte(leads), 0o666); err != nil {
		t.Fatal(err)
	}
	target, err := Target(path)
	if err != nil {
		t.Fatal(err)
	}
	c := three{web{address: server.Listener.Addr().String()}, new([]cluster.Node)}
	if target.Ready(t.Context(), c) == nil {
		t.Error("it is ready before it is healthy")
	}
	refusing, err := Target(write(t, "name: store\nprogram: [stored]\nclient: [ask]\nready: {run: [echo, no]}"))
	if err != nil {
		t.Fatal(err)
	}
	if err := refusing.Ready(t.Context(), c); err == nil || !strings.Contains(err.Error(), "reports that it is not ready") {
		t.Error(err)
	}
	healthy = true
	if err := target.Ready(t.Context(), c); err != nil {
		t.Error(err)
	}
	if leader, err := leaderOf(t, target, c); leader != "n2" || err != nil {
		t.Errorf("%q leads, %v; want n2", leader, err)
	}
	named := strings.Replace(leads, "value=7", `value='"n3"'`, 1)
	if err := os.WriteFile(filepath.Join(filepath.Dir(path), "ask.sh"), []byte(named), 0o666); err != nil {
		t.Fatal(err)
	}
	if target, err = Target(path); err != nil { // with a program of its own
		t.Fatal(err)
	}
	if leader, err := leaderOf(t, target, c); err == nil || !strings.Contains(err.Error(), `n2: invalid term "n3"`) {
		t.Errorf("%q leads, %v; want an error", leader, err)
	}
}

// A leader's answer is its term. A name, which each node may know, says nothing of the node itself.
func TestTermOf(t *testing.T) {
	for said, want := range map[string]int{"0": 0, "7": 7, "-5": -1, `"n2"`: -1, "n2": -1, "": -1, "1,2": -1, "99999999999999999999": -1} {
		term, err := termOf(said)
		if want >= 0 && (term != want || err != nil) || want < 0 && err == nil {
			t.Errorf("%s: %d, %v; want %d", said, term, err, want)
		}
	}
}
