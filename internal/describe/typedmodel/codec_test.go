package typedmodel

import (
	"errors"
	"math"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

type lossy int

func (lossy) MarshalJSON() ([]byte, error) { return []byte(`"?"`), nil }

type inner struct{ n uint64 }

type private struct {
	inner
	Skipped string `json:"-"`
	op      lossy
	data    []byte
	next    *private
	held    any
	set     map[inner][]string
	pair    [2]float32
}

func TestValuesSurviveTheHistory(t *testing.T) {
	for _, value := range []any{
		0, int64(math.MinInt64), uint64(math.MaxUint64), 0.1, false, "", "\xff<\ufffd", lossy(3), struct{}{},
		[]int(nil), []int{}, []int{1}, [1]int{1}, []byte(nil), []byte{}, []byte{0xff}, map[int]int{}, map[string]any{"a": nil, "b": 1, "c": int8(1)},
		(*int)(nil), new(0), new((*int)(nil)), new([]int{}), time.Unix(5, 7).UTC(),
		private{inner{math.MaxUint64}, "x", 1, []byte("y"), &private{held: &inner{}}, inner{2}, map[inner][]string{{1}: nil, {2}: {}}, [2]float32{0.1}},
	} {
		for _, c := range []codec{{reflect.TypeOf(value), newTypeNames()}, {reflect.TypeFor[any](), newTypeNames()}} {
			encoded := c.encode(value).content
			var read history.Value
			if err := read.UnmarshalJSON([]byte(encoded.String())); err != nil {
				t.Errorf("%#v: %v", value, err)
			} else if got, err := c.decode(read); err != nil || !reflect.DeepEqual(got, value) {
				t.Errorf("%#v became %s and then %#v, %v", value, encoded, got, err)
			}
		}
	}
}

func TestValuesThatWouldChangeAreNotDecoded(t *testing.T) {
	cycle := &private{}
	cycle.next = cycle
	for want, value := range map[string]any{
		"cyclic": cycle, "sentinel": private{held: errors.New("sentinel")}, "func()": func() {},
	} {
		c := codec{reflect.TypeFor[any](), newTypeNames()}
		if _, err := c.decode(c.encode(value).content); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestHistoryOfOtherTypesIsRefused(t *testing.T) {
	c := codec{reflect.TypeFor[private](), newTypeNames()}
	for _, value := range []any{map[string]int{"renamed": 1}, map[string]string{"op": "x"}, 1, map[string]any{"held": map[string]int{"other": 1}}} {
		if got, err := c.decode(history.JSON(value)); err == nil {
			t.Errorf("%v was read as %+v", value, got)
		}
	}
}
