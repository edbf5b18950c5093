package fromfile

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSecretsAreMasked(t *testing.T) {
	for message, want := range map[string]string{
		"POST /login user=root&password=HUNTER2 => ok":   "POST /login user=root&password=*** => ok",
		"GET /k?access_token=HUNTER2&n=1":                "GET /k?access_token=***&n=1",
		"tool --password=HUNTER2 --api-key HUNTER2 -v":   "tool --password=*** --api-key *** -v",
		`{"apiKey": "a \" HUNTER2","passwd":1234,"n":1}`: `{"apiKey": ***,"passwd":***,"n":1}`,
		`{"body":"{\"secret\":\"a HUNTER2\"}"}`:          `{"body":"{\"secret\":***}"}`,
		`{'password': 'HUNTER2'} {"password":"HUNT`:      `{'password': ***} {"password":***`,
		"AWS_SECRET_ACCESS_KEY=HUNTER2 tool":             "AWS_SECRET_ACCESS_KEY=*** tool",
		"Authorization: Bearer HUNTER2":                  "Authorization: ***",
		"auth root a HUNTER2 => OK => ok":                "auth *** => OK => ok",
		"redis-cli AUTH HUNTER2 => OK":                   "redis-cli AUTH *** => OK",
		"CREATE USER u PASSWORD 'HUNTER2'":               "CREATE USER u PASSWORD ***",
		"dial postgres://me:HUN@TER2@db/test":            "dial postgres://***@db/test",
		"GET /token => NOAUTH password required":         "GET /token => NOAUTH password required",
	} {
		dir := t.TempDir()
		logs := newClientLogs(dir)
		logs.requests.add("step", message)
		sink := &stderrSink{log: logs.stderr, source: "step"}
		if _, err := io.WriteString(sink, message+"\n"); err != nil {
			t.Fatal(err)
		}
		if err := logs.close(); err != nil {
			t.Fatal(err)
		}
		got := []string{sink.quote(), excerpt(message)}
		for _, name := range []string{requestsLog, stderrLog} {
			content, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				t.Fatal(err)
			}
			_, logged, _ := strings.Cut(strings.TrimSpace(string(content)), "step: ")
			got = append(got, logged)
		}
		checkEqual(t, []string{want, want, want, want}, got)
	}
}
