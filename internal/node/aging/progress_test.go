package aging

import (
	"slices"
	"testing"
)

func TestProgress(t *testing.T) {
	for name, test := range map[string]struct {
		valueSize       int
		writing, paused map[int]int // the growth until a sample, and in the pause after it
		end             int
		want            []Start
	}{
		"no thresholds": {end: 32_000},
		"chance":        {writing: map[int]int{500: 1, 7000: 3, 30_000: 2}, end: 32_000},
		"early":         {writing: map[int]int{1050: 5}, end: 32_000, want: []Start{{950, 100}, {1100, 0}}},
		"one event":     {writing: map[int]int{8200: 5, 8250: 5}, paused: map[int]int{10_000: 9}, end: 32_000, want: []Start{{8100, 100}, {8250, 0}}},
		"periodic":      {paused: map[int]int{10_000: 9}, end: 32_000, want: []Start{{7950, 2050}, {10050, 0}}},
		"late":          {writing: map[int]int{10_000: 20, 30_000: 200}, end: 60_000, want: []Start{{29900, 100}, {9900, 100}, {30050, 0}}},
		"large values":  {valueSize: 32 << 10, writing: map[int]int{2048: 50}, end: 4096, want: []Start{{1986, 62}, {2098, 0}}},
	} {
		p, writes, reached := Progress{ValueSize: test.valueSize}, 0, 1000
		for writes == 0 || !p.Done() {
			for end := writes + Step.Writes(test.valueSize); writes < end; p.Add(writes, reached) {
				writes = min(writes+Stride, end)
				reached += test.writing[writes]
			}
			reached += test.paused[writes]
			p.Add(writes, reached)
		}
		if got := p.Starts(); writes != test.end || !slices.Equal(got, test.want) {
			t.Errorf("%s: ended at %d with %v, want %d and %v", name, writes, got, test.end, test.want)
		}
	}
}

func TestAFailureIsAThreshold(t *testing.T) {
	var p Progress
	p.Add(Stride, 1000)
	p.Add(5000, 1000)
	p.Stop()
	if !slices.Equal(p.Starts(), []Start{{4950, 100}}) {
		t.Errorf("got %v", p.Starts())
	}
}
