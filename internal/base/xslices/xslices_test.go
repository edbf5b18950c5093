package xslices

import (
	"reflect"
	"strconv"
	"testing"
)

func TestFunctions(t *testing.T) {
	numbers := []int{3, 4, 5, 6}
	even := func(n int) bool { return n%2 == 0 }
	never := func(int) bool { return false }
	for name, test := range map[string]struct{ got, want any }{
		"Map":              {Map(numbers, strconv.Itoa), []string{"3", "4", "5", "6"}},
		"Map none":         {Map([]int{}, strconv.Itoa), []string(nil)},
		"Pick":             {Pick(numbers, []int32{3, 0, 0}), []int{6, 3, 3}},
		"Indices":          {Indices[int32](3), []int32{0, 1, 2}},
		"Indices none":     {Indices[int](0), []int(nil)},
		"Filter":           {Filter(numbers, even), []int{4, 6}},
		"Filter none":      {Filter(numbers, never), []int(nil)},
		"Distinct":         {Distinct([]int{2, 1, 2, 0, 1}), []int{2, 1, 0}},
		"DistinctPointers": {DistinctPointers(nil, &numbers[1], &numbers[0], &numbers[1]), []*int{&numbers[1], &numbers[0]}},
		"Count":            {Count(numbers, even), 2},
		"Find":             {Find(numbers, even), 4},
		"Find none":        {Find(numbers, never), 0},
	} {
		if !reflect.DeepEqual(test.got, test.want) {
			t.Errorf("%s: got %#v, want %#v", name, test.got, test.want)
		}
	}
}

func TestByKey(t *testing.T) {
	var all []*string
	get := ByKey(&all, func(key string) *string { return &key })
	b, a := get("b"), get("a")
	if get("b") != b || len(all) != 2 || all[0] != b || all[1] != a {
		t.Errorf("got %v, want the elements %v and %v once each", all, b, a)
	}
}
