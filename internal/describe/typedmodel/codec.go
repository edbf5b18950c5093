package typedmodel

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A codec converts values of one type to JSON and back. Unlike encoding/json, it keeps unexported fields, the
// dynamic types of interfaces, strings that are not UTF-8, and the difference between nil and empty.
type codec struct {
	typ   reflect.Type
	types *typeNames
}

// typeNames has the types that can be decoded in an interface, by name.
type typeNames struct{ byName sync.Map }

// newTypeNames returns the given types, their parts, and common ones.
func newTypeNames(types ...reflect.Type) *typeNames {
	names := &typeNames{}
	for _, t := range types {
		names.add(t)
	}
	for _, common := range []any{
		[]bool{}, []string{}, [][]byte{}, []any{}, []int{}, []int64{}, []uint64{}, []float64{}, int8(0), int16(0), int32(0),
		uint(0), uint16(0), uint32(0), float32(0), struct{}{}, map[string]any{}, map[string]string{}, time.Time{}, time.Second,
	} {
		names.add(reflect.TypeOf(common))
	}
	return names
}

// add adds a type and its parts. It returns false if another type has the name.
func (n *typeNames) add(t reflect.Type) bool {
	earlier, known := n.byName.LoadOrStore(t.String(), t)
	if known {
		return earlier == t
	}
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		n.add(t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			n.add(field.Type)
		}
	}
	return true
}

func isBytes(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8
}

// exposed returns a field of an addressable struct as if it were exported.
func exposed(field reflect.Value) reflect.Value {
	return reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()
}

func treeOf(encoded history.Value) (tree any, err error) {
	var text json.RawMessage
	if err := encoded.Decode(&text); err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	err = decoder.Decode(&tree)
	return tree, err
}

// refuseOpaque panics if the tree is only a description.
func refuseOpaque(tree any) {
	if fields, ok := tree.(map[string]any); ok && fields[opaqueField] != nil {
		panic(fmt.Errorf("the history has only a description of the %s", fields[opaqueField]))
	}
}

func (c codec) decode(encoded history.Value) (value any, err error) {
	defer catch(&err) // the history may have been recorded with other types
	tree := must(treeOf(encoded))
	refuseOpaque(tree)
	if kind := c.typ.Kind(); tree != nil && !isBytes(c.typ) && (kind == reflect.Slice || kind == reflect.Array || kind == reflect.Map) {
		tree = tree.(map[string]any)["list"].([]any)
	}
	return c.value(c.typ, tree).Interface(), nil
}

// value is the inverse of tree. It panics if the tree does not fit the type.
func (c codec) value(t reflect.Type, tree any) reflect.Value {
	refuseOpaque(tree)
	v := reflect.New(t).Elem()
	switch kind := t.Kind(); {
	case tree == nil:
	case kind == reflect.Pointer && tree == "Local":
		v.Set(reflect.ValueOf(time.Local))
	case kind == reflect.Pointer && tree == "UTC":
		v.Set(reflect.ValueOf(time.UTC))
	case kind == reflect.Pointer:
		held, ok := tree.(map[string]any)["*"]
		if !ok {
			panic(fmt.Errorf("the history has no pointer for a %s", t))
		}
		v.Set(c.value(t.Elem(), held).Addr())
	case kind == reflect.Interface:
		for name, held := range tree.(map[string]any) {
			dynamic, known := c.types.byName.Load(name)
			if !known {
				panic(fmt.Errorf("an interface holds a %s, and only the name of that type is known", name))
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
		v.SetInt(must(strconv.ParseInt(tree.(json.Number).String(), 10, t.Bits())))
	case v.CanUint():
		v.SetUint(must(strconv.ParseUint(tree.(json.Number).String(), 10, t.Bits())))
	case v.CanComplex():
		parts := tree.(map[string]any)
		v.SetComplex(complex(floatOf(parts["real"]), floatOf(parts["imag"])))
	default:
		v.SetFloat(floatOf(tree))
	}
	return v
}

func floatOf(tree any) float64 {
	if special, ok := tree.(map[string]any); ok {
		return math.Float64frombits(must(strconv.ParseUint(special["bits"].(json.Number).String(), 10, 64)))
	}
	return must(tree.(json.Number).Float64())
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
