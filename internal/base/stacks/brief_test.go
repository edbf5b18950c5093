package stacks

import (
	"strings"
	"testing"
)

const panicked = "panic: no entry (7)\ngoroutine 1 [running]:\n" +
	"example.com/kv/wal.(*Log).load(0xc000093d10, {0x7f2729a32000, 0x2?})\n\texample.com/kv/wal/wal.go:31 +0x11ee\n" +
	"main.main()\n\t/src/main.go:9 +0x434\nmain.cut(0x1)"

func TestBrief(t *testing.T) {
	const want = "panic: no entry (7)\nin wal.(*Log).load (wal.go:31)\nfrom main.main (main.go:9)\nfrom main.cut"
	labelled := strings.Replace(panicked, "[running]:", `[running] {job: "a b"}:`, 1)
	for _, trace := range []string{panicked, WithoutArguments(panicked), labelled} {
		if got := Brief(trace); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	const other = "store.open()\nfailed"
	if got := Brief(other); got != other {
		t.Errorf("a text without a stack trace has become %q", got)
	}
}

func TestWithoutArguments(t *testing.T) {
	const want = "panic: no entry (7)\ngoroutine 1 [running]:\n" +
		"example.com/kv/wal.(*Log).load(...)\n\texample.com/kv/wal/wal.go:31 +0x11ee\n" +
		"main.main()\n\t/src/main.go:9 +0x434\nmain.cut(...)"
	if got := WithoutArguments(panicked); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
