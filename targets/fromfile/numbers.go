package fromfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"reflect"
	"strconv"
)

// An integer is a whole number in a JSON reply. A template treats it as false if it is zero,
// which it would not do for a json.Number, and prints it with %s as well as %d.
type integer int64

func (i integer) String() string { return strconv.FormatInt(int64(i), 10) }

// withIntegers replaces each json.Number that has an int64 value, such as 0, 7.0 or 1e3, with an
// integer. Other numbers are not zero, and keep their exact text.
func withIntegers(decoded any) any {
	switch decoded := decoded.(type) {
	case json.Number:
		if n, ok := numberOf(decoded); ok && n.IsInt() && n.Num().IsInt64() {
			return integer(n.Num().Int64())
		}
	case []any:
		for i, element := range decoded {
			decoded[i] = withIntegers(element)
		}
	case map[string]any:
		for key, element := range decoded {
			decoded[key] = withIntegers(element)
		}
	}
	return decoded
}

// maxNumberLength bounds the text of a number that is compared by value, in bytes.
const maxNumberLength = 100

// numberOf returns the exact value of a number, or of a string that spells one in JSON's syntax.
func numberOf(value any) (*big.Rat, bool) {
	text := fmt.Sprint(value)
	if len(text) > maxNumberLength || !json.Valid([]byte(text)) {
		return nil, false
	}
	// Parsing as a float first rejects huge exponents, which would be expensive to expand.
	if _, err := strconv.ParseFloat(text, 64); err != nil {
		return nil, false
	}
	return new(big.Rat).SetString(text)
}

func isNumber(value any) bool {
	v := reflect.ValueOf(value)
	_, isJSON := value.(json.Number)
	return isJSON || v.CanInt() || v.CanUint() || v.CanFloat()
}

// order compares two numbers, a number and a string that spells one, or two strings.
func order(a, b any) (int, error) {
	if isNumber(a) || isNumber(b) {
		x, xOK := numberOf(a)
		y, yOK := numberOf(b)
		if xOK && yOK {
			return x.Cmp(y), nil
		}
	}
	if x, y := reflect.ValueOf(a), reflect.ValueOf(b); x.Kind() == reflect.String && y.Kind() == reflect.String {
		return cmp.Compare(x.String(), y.String()), nil
	}
	return 0, fmt.Errorf("cannot compare %.40v with %.40v", a, b)
}

func equal(a, b any) (bool, error) {
	sign, err := order(a, b)
	x, y := reflect.ValueOf(a), reflect.ValueOf(b)
	switch {
	case err == nil:
		return sign == 0, nil
	case a == nil || b == nil: // a missing field
		return a == nil && b == nil, nil
	case x.Kind() == reflect.Bool && y.Kind() == reflect.Bool:
		return x.Bool() == y.Bool(), nil
	case isNumber(a) && y.Kind() == reflect.String, isNumber(b) && x.Kind() == reflect.String:
		return false, nil
	}
	return false, err
}

// ordered returns a comparison that holds for the given results of order.
func ordered(holds func(sign int) bool) func(a, b any) (bool, error) {
	return func(a, b any) (bool, error) {
		sign, err := order(a, b)
		return err == nil && holds(sign), err
	}
}

// comparisons replace those of package template in answers. Replies have numbers of several
// types, and some protocols send them as strings; these functions compare them all by value.
var comparisons = map[string]any{
	"eq": func(a any, candidates ...any) (bool, error) {
		if len(candidates) == 0 {
			return false, errors.New("missing argument for comparison")
		}
		for _, b := range candidates {
			if same, err := equal(a, b); same || err != nil {
				return same, err
			}
		}
		return false, nil
	},
	"ne": func(a, b any) (bool, error) {
		same, err := equal(a, b)
		return !same, err
	},
	"lt": ordered(func(sign int) bool { return sign < 0 }),
	"le": ordered(func(sign int) bool { return sign <= 0 }),
	"gt": ordered(func(sign int) bool { return sign > 0 }),
	"ge": ordered(func(sign int) bool { return sign >= 0 }),
}
