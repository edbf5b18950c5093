package transactions

// denseKeyDigits is the length of the longest integer key that is looked up by index. It limits
// keyTable.dense to 4 MB.
const denseKeyDigits = 6

// A keyTable numbers keys from 0 in the order of their first use. The zero value is empty.
type keyTable struct {
	count int32
	dense []int32          // for small integer keys: the number plus 1, or 0 if the key is unused
	other map[string]int32 // for all other keys
}

// number returns the number of a key, which is given as JSON.
func (t *keyTable) number(name string) int32 {
	if i, small := smallInteger(name); small {
		if i >= len(t.dense) {
			t.dense = append(t.dense, make([]int32, i+1-len(t.dense))...)
		}
		if t.dense[i] == 0 {
			t.count++
			t.dense[i] = t.count
		}
		return t.dense[i] - 1
	}
	n, known := t.other[name]
	if !known {
		if t.other == nil {
			t.other = map[string]int32{}
		}
		n, t.other[name] = t.count, t.count
		t.count++
	}
	return n
}

// smallInteger parses a non-negative JSON integer of at most denseKeyDigits digits.
func smallInteger(text string) (n int, ok bool) {
	if text == "" || len(text) > denseKeyDigits {
		return 0, false
	}
	for i := range len(text) {
		digit := text[i] - '0'
		if digit > 9 {
			return 0, false
		}
		n = 10*n + int(digit)
	}
	return n, true
}
