package harness

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
)

// The range of Trial.ValueSize, in bytes.
const (
	MinValueSize = 32
	MaxValueSize = 1 << 20
)

// defaultRateFor returns the default rate of a trial with the given value size: about 8 MiB of
// payloads a second, but at least 10 operations.
func defaultRateFor(valueSize int) float64 {
	const bytesPerSecond, minRate = 8 << 20, 10
	return float64(min(defaultRate, max(minRate, bytesPerSecond/max(valueSize, 1))))
}

// Corrupt returns the error for a call that the system answered successfully and completely with
// data that no client wrote. Do not use it for an error reply, a timeout or a cut-off response.
// The error may be wrapped, and quotes the first 4,096 bytes of returned.
//
// The checker reports the operation as a corrupt read. If the client parses no other answer to
// the same kind of operation, the trial ends with a configuration error instead.
func Corrupt(returned string) error {
	return &corrupt.Error{Detail: "got " + corrupt.Quote(returned)}
}

// A ValueCodec converts between a workload's integers and the text that a system stores. The
// zero ValueCodec uses decimal integers.
//
// A codec with a size uses payloads of that many bytes: "v", the integer, "_", and pseudo-random
// lowercase letters and digits that depend only on the integer.
type ValueCodec struct{ size int }

// NewValueCodec returns the codec for payloads of the given size, or the zero codec for size 0.
func NewValueCodec(size int) (ValueCodec, error) {
	if size != 0 && (size < MinValueSize || size > MaxValueSize) {
		return ValueCodec{}, fmt.Errorf("a value size of %d bytes is out of range (want %d to %d)", size, MinValueSize, MaxValueSize)
	}
	return ValueCodec{size}, nil
}

// Size returns the length of a payload in bytes, or 0 if the codec uses decimal integers.
func (c ValueCodec) Size() int { return c.size }

// Encode returns the text to store for value.
func (c ValueCodec) Encode(value int64) string {
	if c.size == 0 {
		return strconv.FormatInt(value, 10)
	}
	const alphabet = "abcdefghijklmnopqrstuvwxyz234567"
	const bitsPerLetter, lettersPerDraw = 5, 12
	text := fmt.Appendf(make([]byte, 0, c.size+lettersPerDraw), "v%d_", value)
	random := rand.NewPCG(uint64(value), 0)
	for len(text) < c.size {
		bits := random.Uint64()
		for range lettersPerDraw {
			text = append(text, alphabet[bits%uint64(len(alphabet))])
			bits >>= bitsPerLetter
		}
	}
	return string(text[:c.size])
}

// Decode returns the value that text encodes. For any other text it returns an error like
// that of Corrupt, so call it only on data from a successful, complete answer.
func (c ValueCodec) Decode(text string) (int64, error) {
	if c.size == 0 {
		value, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return 0, &corrupt.Error{Detail: "want an integer, got " + corrupt.Quote(text)}
		}
		return value, nil
	}
	header, _, terminated := strings.Cut(text, "_")
	digits, prefixed := strings.CutPrefix(header, "v")
	value, err := strconv.ParseInt(digits, 10, 64)
	if !prefixed || !terminated || err != nil {
		return 0, &corrupt.Error{
			Detail:    fmt.Sprintf("want a payload of %d bytes, got %s", c.size, corrupt.Quote(text)),
			Truncated: prefixed && (digits == "" || err == nil),
		}
	}
	if written := c.Encode(value); text != written {
		return 0, difference(value, written, text)
	}
	return value, nil
}

// difference describes how got differs from the payload that its header names.
func difference(value int64, written, got string) error {
	same := 0
	for same < min(len(written), len(got)) && written[same] == got[same] {
		same++
	}
	switch same {
	case len(got):
		return &corrupt.Error{Damaged: true, Truncated: true,
			Detail: fmt.Sprintf("got only the first %d of the %d bytes of value %d", len(got), len(written), value)}
	case len(written): // the client may have failed to remove something that follows the value
		return &corrupt.Error{Detail: fmt.Sprintf("got value %d followed by %s", value, corrupt.Quote(got[same:]))}
	}
	return &corrupt.Error{Damaged: true,
		Detail: fmt.Sprintf("got %d bytes that differ from the %d bytes of value %d at offset %d: %.32q instead of %.32q",
			len(got), len(written), value, same, got[same:], written[same:])}
}

// A PayloadClient is a Client that supports Trial.ValueSize.
type PayloadClient interface {
	Client
	// UsePayloads makes the client store the named workload's values with codec, or returns
	// why it cannot. It is called after Target.Open, and only if the trial has a ValueSize.
	UsePayloads(workload string, codec ValueCodec) error
}

// CheckValueSize returns an error if size is not a valid Trial.ValueSize, or if the target's
// clients are known, without a cluster, not to support it with the workload.
func CheckValueSize(ctx context.Context, target Target, workload Workload, size int) error {
	if _, err := NewValueCodec(size); err != nil || size == 0 {
		return err
	}
	lack, _ := bindsOffline(ctx, Trial{Target: target, Workload: workload, ValueSize: size})
	return errors.Unwrap(lack)
}

// bind applies the trial's ValueSize to a new client and binds the workload to it.
func (t *trialPlan) bind(client Client) (Invoke, error) {
	if t.ValueSize != 0 {
		err := errors.New("the client stores only integers (see harness.PayloadClient)")
		if sized, ok := client.(PayloadClient); ok {
			err = sized.UsePayloads(t.Workload.Name(), ValueCodec{t.ValueSize})
		}
		if err != nil {
			return nil, fmt.Errorf("a value size of %d bytes is not supported with the workload %s: %w", t.ValueSize, t.Workload.Name(), err)
		}
	}
	return t.Workload.Bind(client)
}
