package mix

import "testing"

func TestUnlimitedRateIsKept(t *testing.T) {
	config := raftConfig()
	config.Fixed.Rate = -1
	for _, trial := range drawAll(t, config, 20, 1, nil) {
		if trial.Rate != -1 {
			t.Errorf("seed %d has the rate %v", trial.Seed, trial.Rate)
		}
	}
}
