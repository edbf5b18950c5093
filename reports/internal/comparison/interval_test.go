package comparison

import (
	"math"
	"math/rand/v2"
	"testing"
)

// The examples of Newcombe, Two-sided Confidence Intervals for the Single
// Proportion, Statistics in Medicine 17 (1998), table I, method 3.
func TestWilson(t *testing.T) {
	for _, test := range []struct{ count, of, low, high float64 }{
		{81, 263, 0.2553, 0.3662}, {15, 148, 0.0624, 0.1605}, {0, 20, 0, 0.1611}, {1, 29, 0.0061, 0.1718}, {20, 20, 0.8389, 1},
	} {
		got := wilson(test.count/test.of, test.of, normal)
		low, high := got.Low, got.High
		if math.Abs(low-test.low) > 5e-5 || math.Abs(high-test.high) > 5e-5 {
			t.Errorf("%g of %g: %.4f to %.4f, want %.4f to %.4f", test.count, test.of, low, high, test.low, test.high)
		}
	}
}

func TestStudent(t *testing.T) {
	for freedom, want := range map[int]float64{1: 12.706, 2: 4.303, 30: 2.042, 31: 2.040, 40: 2.021, 60: 2.000, 120: 1.980, 1000: 1.962} {
		if got := student(freedom); math.Abs(got-want) > 0.0015 {
			t.Errorf("%d: %.4f, want %.3f", freedom, got, want)
		}
	}
}

func TestIntervalsNeedTwoRuns(t *testing.T) {
	if meanInterval([]float64{1}) != nil {
		t.Error("a mean of one run has an interval")
	}
	if shareInterval([]part{{1, 2}, {0, 0}}) != nil {
		t.Error("a share of one run has an interval")
	}
	if got := shareInterval([]part{{0, 1000}, {0, 1000}}); got == nil || *got != Wilson(0, 2) {
		t.Errorf("none in two runs: %v", got)
	}
}

// Intervals of means hold the truth 19 times in 20, and those of shares at least as often. Plain Wilson intervals
// hold it 31 times in 100 where the operations of one run are alike, as they are here.
func TestCoverage(t *testing.T) {
	const trials = 4000
	random := rand.New(rand.NewPCG(3, 4))
	for _, runs := range []int{3, 5, 10} {
		var share, plain, mean int
		for range trials {
			var parts []part
			var values []float64
			count, of := 0, 0
			for range runs {
				p := 0.1 + 0.2*random.Float64() // 0.2 on average
				n := 500 + random.IntN(1000)
				k := 0
				for range n {
					if random.Float64() < p {
						k++
					}
				}
				parts = append(parts, part{k, n})
				count, of = count+k, of+n
				values = append(values, 50+10*random.NormFloat64())
			}
			if got := shareInterval(parts); got.Low <= 0.2 && 0.2 <= got.High {
				share++
			}
			if got := wilson(float64(count)/float64(of), float64(of), normal); got.Low <= 0.2 && 0.2 <= got.High {
				plain++
			}
			if got := meanInterval(values); got.Low <= 50 && 50 <= got.High {
				mean++
			}
		}
		t.Logf("%d runs: shares %.3f (operations taken as independent: %.3f), means %.3f", runs,
			float64(share)/trials, float64(plain)/trials, float64(mean)/trials)
		for name, hits := range map[string]int{"shares": share, "means": mean} {
			if covered := float64(hits) / trials; covered < 0.94 || name == "means" && covered > 0.98 {
				t.Errorf("%s of %d runs: the interval holds the truth %.3f of the times", name, runs, covered)
			}
		}
	}
}

func TestSharesCoverRareBadRuns(t *testing.T) {
	const trials, writes, usualLoss = 2000, 2000, 2
	random := rand.New(rand.NewPCG(5, 6))
	for _, runs := range []int{3, 5, 10, 30} {
		for _, bad := range []struct {
			chance float64
			loss   int
		}{{0.2, 200}, {0.02, 1000}, {0.2, writes}, {0.5, writes}} {
			truth, hits := (bad.chance*float64(bad.loss)+(1-bad.chance)*usualLoss)/writes, 0
			for range trials {
				parts := make([]part, runs)
				for i := range parts {
					parts[i] = part{usualLoss, writes}
					if random.Float64() < bad.chance {
						parts[i].count = bad.loss
					}
				}
				if got := shareInterval(parts); got.Low <= truth && truth <= got.High {
					hits++
				}
			}
			// With runs that lose everything or nothing, Wilson's interval is exact only on average.
			if covered := float64(hits) / trials; covered < 0.88 || bad.loss < writes && covered < 0.93 {
				t.Errorf("%d runs, of which %+v: the interval holds the truth %.3f of the times", runs, bad, covered)
			}
		}
	}
}

func TestIntervalsDoNotFavorTheWorseSystem(t *testing.T) {
	var better Interval
	for lost := range 2001 {
		got := *shareInterval([]part{{0, 2000}, {0, 2000}, {0, 2000}, {0, 2000}, {lost, 2000}})
		if got.Low < better.Low || got.High < better.High {
			t.Fatalf("%d lost writes give %+v, and one fewer %+v", lost, got, better)
		}
		better = got
	}
}
