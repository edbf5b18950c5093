package sim

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestMemoryAgreesWithSlice(t *testing.T) {
	testtier.Full(t, "tries many seeds")
	random, m, want := rand.New(rand.NewPCG(1, 2)), new(memory), []byte{}
	resize := func(size int) { want = append(want, make([]byte, max(size-len(want), 0))...)[:size] }
	offset := func() int { return max(0, random.IntN(7)*chunkSize/2+random.IntN(3)-1) }
	for step := range 500 {
		if at := offset(); random.IntN(3) == 0 {
			resize(at)
			must(t, m.Truncate(int64(at)))
		} else {
			data := bytes.Repeat([]byte{byte(step)}, offset())
			resize(max(len(want), at+len(data)))
			copy(want[at:], data)
			_, err := m.WriteAt(data, int64(at))
			must(t, err)
		}
		at, got := min(offset(), len(want)), make([]byte, len(want)+1)
		if n, _ := m.clone().ReadAt(got, int64(at)); !bytes.Equal(got[:n], want[at:]) {
			t.Fatalf("step %d: read %d bytes at %d that differ from the %d expected", step, n, at, len(want)-at)
		}
	}
}
