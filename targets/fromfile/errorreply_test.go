package fromfile

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestBareOutcomeQuotesTheErrorReply(t *testing.T) {
	nodes := fleet{t: t, addresses: []string{serveRedis(t, func(string, bool) string { return "-BUSY try later" })}}
	for answer, want := range map[string]string{"fail": "BUSY try later", "unknown": "BUSY try later", "fail: locked": "locked"} {
		client := nodes.client(`{read: {redis: [GET, "{{.Key}}"], answer: '{{if .Error}}` + answer + `{{end}}'}}`)
		_, err := client.Invoke(t.Context(), history.Operation{Kind: history.Read, Key: "k"})
		if err == nil || !strings.HasSuffix(err.Error(), want) || harness.IsDefinite(err) != strings.HasPrefix(answer, "fail") {
			t.Errorf("%s: got %v (definite: %t), want %q", answer, err, harness.IsDefinite(err), want)
		}
	}
}

func TestRedisNilIsShownAsNull(t *testing.T) {
	nodes := fleet{t: t, addresses: []string{serveRedis(t, func(string, bool) string { return "$-1" })}}
	err := nodes.target("client: [ask]\nready: {redis: [GET, k], answer: '{{if .Reply}}ok{{else}}no{{end}}'}").Ready(t.Context(), nodes)
	if err == nil || !strings.HasSuffix(err.Error(), "not ready: null") {
		t.Errorf("got %v, want a message that shows the reply as null", err)
	}
}
