package inspect

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/internal/analysis/census"
)

func TestDescriptorsAreReadBack(t *testing.T) {
	want := []census.Descriptor{
		{Serial: 1, Origin: DescribeCall("main.dial", "/src/a.go", 7)},
		{Serial: 12, Origin: DescribeCall("main.open[...]", "b.go", 9)},
	}
	text := []byte("goroutine 1 [running]:\nmain.main()\n\n")
	for _, d := range want {
		text = d.Append(text)
	}
	if got := census.Descriptors(string(text)); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCallsAreReadBack(t *testing.T) {
	function, file, line := ParseCall(DescribeCall("example.com/store.(*Log).save", "/src/log.go", 31))
	if function != "store.(*Log).save" || file != "log.go" || line != 31 {
		t.Errorf("got %q, %q and %d", function, file, line)
	}
}
