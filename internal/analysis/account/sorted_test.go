package account

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestContentsAreSortedAndDistinct(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	inputs := [][]int64{nil, {math.MaxInt64, math.MinInt64}, {math.MaxInt64, math.MaxInt64 - 1}, {math.MinInt64 + 1, math.MinInt64}}
	for range 500 {
		values, spread := make([]int64, random.IntN(100)), int64(1)<<random.IntN(20)
		for i := range values {
			values[i] = random.Int64N(spread) - spread/2
		}
		inputs = append(inputs, values)
	}
	for _, values := range inputs {
		read := Read{Object: &Object{Shape: Collection}, Values: values}
		if got, want := read.Contents(), slices.Compact(slices.Sorted(slices.Values(values))); !slices.Equal(got, want) {
			t.Fatalf("the contents of %v are %v", values, got)
		}
	}
}
