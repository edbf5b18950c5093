//go:build !rashomon_slim

package images

import "testing"

func TestLockOnAMacCanBeTakenAgain(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	for range 2 {
		held, err := tryLock("darwin")
		if held == nil || err != nil {
			t.Fatalf("a free lock: got %v, %v", held, err)
		}
		if second, err := tryLock("darwin"); second != nil || err != nil {
			t.Errorf("a held lock: got %v, %v", second, err)
		}
		held.Close()
	}
}
