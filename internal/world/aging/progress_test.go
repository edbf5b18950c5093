package aging

import (
	"slices"
	"testing"
)

func TestProgress(t *testing.T) {
	for name, test := range map[string]struct {
		valueSize int
		growth    func(writes int) int // in the step that ends there
		want      []int
	}{
		"no thresholds":  {0, func(int) int { return 0 }, []int{32_000}},
		"chance":         {0, func(int) int { return 1 }, []int{32_000}},
		"early":          {0, func(w int) int { return map[int]int{10_000: 5}[w] }, []int{8_000, 32_000}},
		"late":           {0, func(w int) int { return map[int]int{10_000: 20, 30_000: 200}[w] }, []int{28_000, 8_000, 60_000}},
		"always growing": {0, func(w int) int { return w }, []int{248_000, 246_000, 244_000, 250_000}},
		"large values":   {32 << 10, func(w int) int { return map[int]int{2_048: 50}[w] }, []int{1_536, 4_096}},
	} {
		p, reached := Progress{ValueSize: test.valueSize}, 1000
		saved := map[int]bool{}
		for writes := 0; writes == 0 || !p.Done(); {
			writes += Step.Writes(test.valueSize)
			reached += test.growth(writes)
			p.Add(writes, reached)
			saved[writes] = true
			for earlier := range saved {
				saved[earlier] = saved[earlier] && slices.Contains(p.Kept(), earlier)
			}
		}
		if got := p.Kept(); !slices.Equal(got, test.want) || slices.ContainsFunc(got, func(w int) bool { return !saved[w] }) {
			t.Errorf("%s: kept %v of %v, want %v", name, got, saved, test.want)
		}
	}
}
