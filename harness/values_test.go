package harness

import (
	"errors"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
)

func TestValueCodecRoundTrip(t *testing.T) {
	for _, size := range []int{0, MinValueSize, 33, 4096, MaxValueSize} {
		codec, err := NewValueCodec(size)
		if err != nil {
			t.Fatal(err)
		}
		for _, value := range []int64{0, 17, -1, math.MinInt64, math.MaxInt64} {
			text := codec.Encode(value)
			if got, err := codec.Decode(text); got != value || err != nil || size > 0 && len(text) != size {
				t.Errorf("size %d: %d became %d bytes and then %d, %v", size, value, len(text), got, err)
			}
		}
	}
	for _, size := range []int{-1, 1, MinValueSize - 1, MaxValueSize + 1} {
		if _, err := NewValueCodec(size); err == nil {
			t.Errorf("size %d was accepted", size)
		}
	}
}

func TestValueCodecDetectsDamage(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		codec := ValueCodec{MinValueSize + random.IntN(300)}
		value := random.Int64N(1000)
		text, other := codec.Encode(value), codec.Encode(value+1+random.Int64N(9))
		at := random.IntN(len(text))
		flipped := []byte(text)
		flipped[at] ^= 1 << random.IntN(8)
		for name, damaged := range map[string]string{
			"truncated": text[:at],
			"torn":      text[:at] + other[at:],
			"zeroed":    text[:at] + strings.Repeat("\x00", len(text)-at),
			"flipped":   string(flipped),
			"extended":  text + text[:at+1],
			"integer":   ValueCodec{}.Encode(value),
		} {
			if damaged == text || damaged == other {
				continue
			}
			if _, err := codec.Decode(damaged); !errors.As(err, new(*corrupt.Error)) {
				t.Fatalf("%s at %d: Decode(%q) returned %v", name, at, damaged, err)
			}
		}
	}
}

func TestCorruptQuotesUpToLimit(t *testing.T) {
	whole := strings.Repeat("x", corrupt.MaxQuoted)
	if got := Corrupt(whole).Error(); !strings.Contains(got, `"`+whole+`"`) {
		t.Errorf("the answer is not quoted in full: %.100s", got)
	}
	if got := Corrupt(whole + "y").Error(); !strings.HasSuffix(got, `x" (the first 4096 of 4097 bytes)`) {
		t.Errorf("the error ends with %s", got[len(got)-50:])
	}
}
