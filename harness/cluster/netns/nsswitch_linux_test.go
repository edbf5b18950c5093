package netns

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestNsswitchKeepsOtherDatabases(t *testing.T) {
	from, to := filepath.Join(t.TempDir(), "from"), filepath.Join(t.TempDir(), "to")
	check(t, os.WriteFile(from, []byte("passwd: files systemd\nhosts: resolve [!UNAVAIL=return] files\nrpc: db"), 0o600))
	check(t, writeNsswitch(from, to))
	text, err := os.ReadFile(to)
	check(t, err)
	if got, want := strings.Join(strings.Fields(string(text)), " "), "passwd: files systemd rpc: db hosts: files dns"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
