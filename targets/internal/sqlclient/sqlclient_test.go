package sqlclient

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
)

// Whatever a URL names is reached by the cluster's Dial, and by nothing else.
func TestOpen(t *testing.T) {
	for url, want := range map[string]string{
		"postgres://me:secret@n1:5432/test":                     "",
		"postgresql://me@n1:5432/test?application_name=harness": "",
		"mysql://me:secret@n1:5432/test":                        "",
		"mariadb://root@n1:5432":                                "",
		"redis://me:secret@n1:5432":                             "unsupported database URL",
		"me@n1:5432/test":                                       "first path segment",
		"postgres://me:secret@n1:port/test":                     "invalid port",
		"postgres://me:secret@n1:5432/test?port=x":              "invalid port",
		"mysql://me@n1:5432/test?timeout=soon":                  "invalid duration",
	} {
		dialled, refused := "", errors.New("refused")
		db, _, err := Open(url, func(_ context.Context, address string) (net.Conn, error) {
			dialled = address
			return nil, refused
		})
		if want != "" {
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("%s: %v; want %q", url, err, want)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", url, err)
			continue
		}
		if err := db.PingContext(t.Context()); !errors.Is(err, refused) || dialled != "n1:5432" {
			t.Errorf("%s: %v; dialled %q", url, err, dialled)
		}
		db.Close()
	}
}
