package node

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOpenEvidenceResumesAfterTheLastWholeLine(t *testing.T) {
	for _, lines := range []int{0, 1, evidenceTail} {
		dir, whole := t.TempDir(), strings.Repeat(string(seal("old")), lines)
		path := filepath.Join(dir, "trace")
		if err := os.WriteFile(path, []byte(whole+"cut off"), 0o666); err != nil {
			t.Fatal(err)
		}
		log, size, err := OpenEvidence(diskOf(dir), "trace")
		if err != nil || size != int64(lines*(len("old")+LineOverhead)) {
			t.Fatalf("%d lines: size %d, %v", lines, size, err)
		}
		if err := errors.Join(log.Append("new"), log.Close()); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(path); err != nil || string(got) != whole+string(seal("new")) {
			t.Errorf("%d lines: the file ends with %q, %v", lines, got[max(0, len(got)-40):], err)
		}
	}
}
