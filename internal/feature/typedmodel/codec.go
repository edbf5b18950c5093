package typedmodel

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/harness/history"
)

// maxDepth is less than a history allows, and ends the encoding of a cycle.
const maxDepth = 30

// A codec converts values of one type to JSON and back. Unlike encoding/json, it keeps unexported fields, the
// dynamic types of interfaces, strings that are not UTF-8, and the difference between nil and empty.
type codec struct {
	typ     reflect.Type
	dynamic sync.Map // the types that it has encoded in interfaces, by name
}

// recordable returns an error if the type has a part that cannot be recorded. Path names the type's place.
func recordable(t reflect.Type, path string, seen map[reflect.Type]bool) error {
	if seen[t] {
		return nil
	}
	seen[t] = true
	switch kind := t.Kind(); {
	case (kind == reflect.Interface || kind == reflect.Pointer) && t.Implements(reflect.TypeFor[error]()):
		return fmt.Errorf("%s is an error, and a recorded copy would not equal it; use a string or a number", path)
	case kind == reflect.Func, kind == reflect.Chan, kind == reflect.UnsafePointer, kind == reflect.Complex64, kind == reflect.Complex128:
		return fmt.Errorf("%s is a %s, which cannot be recorded", path, t)
	case kind == reflect.Map:
		return cmp.Or(recordable(t.Key(), path+"[key]", seen), recordable(t.Elem(), path+"[]", seen))
	case kind == reflect.Slice, kind == reflect.Array:
		return recordable(t.Elem(), path+"[]", seen)
	case kind == reflect.Pointer:
		return recordable(t.Elem(), path, seen)
	case kind == reflect.Struct:
		for field := range t.Fields() {
			if err := recordable(field.Type, path+"."+field.Name, seen); err != nil && field.Name != "_" {
				return err
			}
		}
	}
	return nil
}

// encode returns the value for a history, or an error if decoding that would give another one.
func (c *codec) encode(value any) (encoded history.Value, err error) {
	defer catch(&err)
	v := reflect.New(c.typ).Elem()
	if value != nil {
		v.Set(reflect.ValueOf(value))
	}
	tree := c.tree(v, 0)
	if _, isList := tree.([]any); isList { // a history takes [] for null, and [1] for 1
		tree = map[string]any{"list": tree}
	}
	text, err := json.Marshal(tree)
	if err := cmp.Or(err, encoded.UnmarshalJSON(text)); err != nil {
		return encoded, err
	}
	decoded, err := c.decode(encoded)
	if err == nil && !reflect.DeepEqual(decoded, value) {
		err = fmt.Errorf("%+v would be read back as %+v", value, decoded)
	}
	return encoded, err
}

func (c *codec) tree(v reflect.Value, depth int) any {
	if depth++; depth > maxDepth {
		panic(fmt.Errorf("a %s is cyclic or nested more than %d levels deep", c.typ, maxDepth))
	}
	switch kind := v.Kind(); {
	case (kind == reflect.Pointer || kind == reflect.Interface || kind == reflect.Slice || kind == reflect.Map) && v.IsNil():
		return nil
	case kind == reflect.Pointer:
		return map[string]any{"*": c.tree(v.Elem(), depth)}
	case kind == reflect.Interface:
		t := v.Elem().Type()
		if _, known := c.dynamic.Load(t.String()); !known {
			if err := recordable(t, t.String(), map[reflect.Type]bool{}); err != nil {
				panic(err)
			}
			c.dynamic.Store(t.String(), t)
		}
		return map[string]any{t.String(): c.tree(v.Elem(), depth)}
	case kind == reflect.String:
		return textTree([]byte(v.String()))
	case isBytes(v.Type()):
		return textTree(v.Bytes())
	case kind == reflect.Slice, kind == reflect.Array:
		list := make([]any, v.Len())
		for i := range list {
			list[i] = c.tree(v.Index(i), depth)
		}
		return list
	case kind == reflect.Map:
		pairs := []any{}
		for key, value := range v.Seq2() {
			pairs = append(pairs, []any{c.tree(key, depth), c.tree(value, depth)})
		}
		slices.SortFunc(pairs, func(a, b any) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
		return pairs
	case kind == reflect.Struct:
		copied, fields := reflect.New(v.Type()).Elem(), map[string]any{}
		copied.Set(v)
		for field, value := range copied.Fields() {
			if !value.IsZero() && field.Name != "_" {
				fields[field.Name] = c.tree(exposed(value), depth)
			}
		}
		return fields
	case v.CanInt(): // not v.Interface(), whose type may have a lossy MarshalJSON
		return v.Int()
	case v.CanUint():
		return v.Uint()
	case v.CanFloat():
		return v.Float()
	}
	return v.Bool()
}

func textTree(text []byte) any {
	if utf8.Valid(text) {
		return string(text)
	}
	return map[string]any{"base64": text}
}

func isBytes(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8
}

// exposed returns a field of an addressable struct as if it were exported.
func exposed(field reflect.Value) reflect.Value {
	return reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()
}

func (c *codec) decode(encoded history.Value) (value any, err error) {
	defer catch(&err) // the history may have been recorded with other types
	var text json.RawMessage
	var tree any
	if err := encoded.Decode(&text); err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&tree); err != nil {
		return nil, err
	}
	if kind := c.typ.Kind(); tree != nil && !isBytes(c.typ) && (kind == reflect.Slice || kind == reflect.Array || kind == reflect.Map) {
		tree = tree.(map[string]any)["list"]
	}
	return c.value(c.typ, tree).Interface(), nil
}

// value is the inverse of tree. It panics if the tree does not fit the type.
func (c *codec) value(t reflect.Type, tree any) reflect.Value {
	v := reflect.New(t).Elem()
	switch kind := t.Kind(); {
	case tree == nil:
	case kind == reflect.Pointer:
		v.Set(c.value(t.Elem(), tree.(map[string]any)["*"]).Addr())
	case kind == reflect.Interface:
		for name, held := range tree.(map[string]any) {
			dynamic, known := c.dynamic.Load(name)
			if !known {
				panic(fmt.Errorf("the model's Input has not returned a %s yet, so it cannot be read", name))
			}
			v.Set(c.value(dynamic.(reflect.Type), held))
		}
	case kind == reflect.String:
		v.SetString(string(textOf(tree)))
	case isBytes(t):
		v.SetBytes(textOf(tree))
	case kind == reflect.Slice, kind == reflect.Array:
		list := tree.([]any)
		if kind == reflect.Slice {
			v.Set(reflect.MakeSlice(t, len(list), len(list)))
		}
		for i, element := range list {
			v.Index(i).Set(c.value(t.Elem(), element))
		}
	case kind == reflect.Map:
		v.Set(reflect.MakeMap(t))
		for _, pair := range tree.([]any) {
			v.SetMapIndex(c.value(t.Key(), pair.([]any)[0]), c.value(t.Elem(), pair.([]any)[1]))
		}
	case kind == reflect.Struct:
		for name, held := range tree.(map[string]any) {
			field := v.FieldByName(name)
			if !field.IsValid() {
				panic(fmt.Errorf("%s has no field %s", t, name))
			}
			exposed(field).Set(c.value(field.Type(), held))
		}
	case kind == reflect.Bool:
		v.SetBool(tree.(bool))
	case v.CanInt():
		v.SetInt(must(tree.(json.Number).Int64()))
	case v.CanUint():
		v.SetUint(must(strconv.ParseUint(tree.(json.Number).String(), 10, 64)))
	default:
		v.SetFloat(must(tree.(json.Number).Float64()))
	}
	return v
}

func textOf(tree any) []byte {
	if text, ok := tree.(string); ok {
		return append([]byte{}, text...)
	}
	return must(base64.StdEncoding.DecodeString(tree.(map[string]any)["base64"].(string)))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// catch turns a panic into an error.
func catch(err *error) {
	switch value := recover().(type) {
	case nil:
	case error:
		*err = value
	default:
		*err = fmt.Errorf("%v", value)
	}
}
