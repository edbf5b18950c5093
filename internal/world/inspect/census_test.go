package inspect

import (
	"slices"
	"testing"
)

func TestDescriptorsAreReadBack(t *testing.T) {
	want := []Descriptor{{1, DescribeCall("main.dial", "/src/a.go", 7)}, {12, DescribeCall("main.open[...]", "b.go", 9)}}
	census := []byte("goroutine 1 [running]:\nmain.main()\n\n")
	for _, d := range want {
		census = d.Append(census)
	}
	if got := Descriptors(string(census)); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCallsAreReadBack(t *testing.T) {
	function, file, line := ParseCall(DescribeCall("example.com/store.(*Log).save", "/src/log.go", 31))
	if function != "store.(*Log).save" || file != "log.go" || line != 31 {
		t.Errorf("got %q, %q and %d", function, file, line)
	}
}
