package reports

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestReportsSayWhatWasTested(t *testing.T) {
	entry := staleRaft()
	entry.Run.Manifest.Software = []history.Software{{
		Image: "rashomon/etcd:local\x1b", Requested: "quay.io/coreos/etcd:v3.5.21", Version: "etcd-server 3.4.23-4", Digest: "sha256:0123456789abcdef",
	}}
	var text bytes.Buffer
	Text(&text, entry.Run, entry.Result)
	path := filepath.Join(t.TempDir(), history.ReportFile)
	writePage(t, path, []Entry{entry})
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	const want = `image rashomon/etcd:local\x1b (etcd-server 3.4.23-4, sha256:0123456789ab) in place of quay.io/coreos/etcd:v3.5.21`
	for name, report := range map[string]string{"text": text.String(), "page": string(page)} {
		if !strings.Contains(report, want) {
			t.Errorf("the %s lacks %q", name, want)
		}
	}
}
