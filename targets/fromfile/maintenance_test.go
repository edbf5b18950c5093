package fromfile

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
)

func TestMaintenanceSteps(t *testing.T) {
	paths := make(chan string, 8)
	nodes := fleet{t: t, addresses: []string{serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		paths <- r.URL.Path
		if r.URL.Path == "/busy" {
			w.WriteHeader(http.StatusTooEarly)
		}
		fmt.Fprint(w, 42)
	})}}
	m := nodes.target(`client: [ask]
leader: {http: GET /leader}
maintenance:
  transfer: {http: "POST /from/{{.Node}}/to/{{.Member.Node}}"}
  compact: [{http: GET /revision}, {http: "POST /compact/{{.Previous}}"}]
  defrag: [{http: POST /busy}, {http: POST /never}]
  admin: {http: POST /backup}
`).Maintenance
	if err := m.Transfer(t.Context(), nodes, "n1", "n2"); err != nil {
		t.Error(err)
	}
	if err := m.Compact(t.Context(), nodes, "n1"); err != nil {
		t.Error(err)
	}
	if err := m.Defrag(t.Context(), nodes, "n1"); !strings.Contains(fmt.Sprint(err), "defrag: step 1") {
		t.Errorf("a refused step returned %v", err)
	}
	if err := m.Admin(t.Context(), nodes, "n1"); err != nil {
		t.Error(err)
	}
	close(paths)
	var got []string
	for path := range paths {
		got = append(got, path)
	}
	if want := []string{"/from/n1/to/n2", "/revision", "/compact/42", "/busy", "/backup"}; !slices.Equal(got, want) || m.Snapshot != nil {
		t.Errorf("got the requests %q, want %q and no snapshot operation", got, want)
	}
}

func TestInvalidMaintenance(t *testing.T) {
	for text, want := range map[string]string{
		"maintenance: {vacuum: {http: POST /x}}":                                           "vacuum",
		"maintenance: {transfer: {http: POST /x}}":                                         "which node leads",
		"maintenance: {compact: {body: x}}":                                                "maintenance: compact",
		"maintenance: {compact: {http: POST /x}}\nfaults: {compact: {inject: {run: [x]}}}": "also defined",
	} {
		if _, err := Target(write(t, "name: x\nprogram: [x]\nclient: [ask]\n"+text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want an error with %q", text, err, want)
		}
	}
}
