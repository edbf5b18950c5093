package tracer

import "testing"

func TestGoCaller(t *testing.T) {
	frames := map[uint64]goFrame{
		1: {2, "syscall.Syscall"},
		2: {3, "internal/poll.(*FD).Write"},
		3: {4, "os.(*File).Write"},
		4: {5, "store/wal.(*Log).Append"},
		5: {0, "runtime.goexit"},
		6: {6, "net.Dial"}, // a damaged stack
	}
	read := func(pointer uint64) goFrame { return frames[pointer] }
	for pointer, want := range map[uint64]string{1: "store/wal.(*Log).Append", 5: "", 6: "", 7: ""} {
		if got := goCaller(pointer, read); got != want {
			t.Errorf("from frame %d: got %q, want %q", pointer, got, want)
		}
	}
}
