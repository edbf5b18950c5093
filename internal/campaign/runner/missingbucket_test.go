package runner

import (
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/rashomon-io/rashomon/internal/campaign/bucket"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
)

func TestMissingBucketIsFoundBeforeTheTrials(t *testing.T) {
	for _, body := range []string{"<Error><Code>NoSuchBucket</Code></Error>", ""} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, body)
		}))
		t.Cleanup(server.Close)
		store, err := bucket.Open(server.URL+"/typo", credentials.NewStaticV4("made-up", "made-up", ""))
		if err != nil {
			t.Fatal(err)
		}
		fresh, resumed := t.TempDir(), t.TempDir()
		if err := os.WriteFile(filepath.Join(resumed, campaign.File), nil, 0o644); err != nil {
			t.Fatal(err)
		}
		for _, dir := range []string{fresh, resumed} {
			if err := (&remoteShard{bucket: store, name: "0", dir: dir}).download(t.Context()); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("reply %q, resumed %t: got the error %v", body, dir == resumed, err)
			}
		}
	}
}
