package persistence

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestStoredIn(t *testing.T) {
	var sample Sample
	var text, dated, packed []byte
	for value := int64(100); value < 200; value++ {
		sample.Add(&history.Operation{Kind: history.Add, Input: history.Ints(value)})
		text = fmt.Appendf(text, "add %d\n", value)
		dated = fmt.Appendf(dated, "2025/01/02 03:04:05 add %d\n", value)
		packed = binary.BigEndian.AppendUint64(packed, uint64(value))
	}
	for name, c := range map[string]struct {
		content []byte
		want    bool
	}{
		"wal.log":    {text, true},
		"binary.log": {packed, true},
		"long":       {append(make([]byte, 2*endBytes), text...), true},
		"snapshot":   {text[:len(text)*9/10], false},
		"votes":      {[]byte("term 3 vote n2"), false},
		"server.log": {text, false},
		"requests":   {dated, false},
		"declared":   {text, false},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, name), c.content, 0o600); err != nil {
			t.Fatal(err)
		}
		if got := sample.StoredIn(dir, []string{"decl*"}); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
