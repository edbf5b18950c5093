package typedmodel

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
	"unsafe"

	"github.com/rashomon-io/rashomon/harness/history"
)

// maxDepth is less than a history allows, and ends the encoding of a cycle.
const maxDepth = 30

// opaqueField holds the description of a part that cannot be decoded. No field or type has that name.
const opaqueField = "?"

// An encoding is the JSON of a value, and what that leaves out.
type encoding struct {
	content  history.Value
	pointers []pointer // whose identity is left out
	opaque   bool      // a part is only described, such as an error or a function
}

type pointer struct {
	address unsafe.Pointer
	// byValue is set for protobuf messages and time zones, which programs compare by their contents.
	byValue bool
}

// complete reports whether no model can distinguish a decoded copy from the value.
func (e encoding) complete() bool { return !e.opaque && len(e.pointers) == 0 }

// An encoder encodes one value.
type encoder struct {
	encoding
	types         *typeNames
	byValueDepth  int // the number of messages and time zones around the current part
	specialFloats int // those that JSON has no number for
}

// encode accepts every value of the codec's type.
func (c codec) encode(value any) encoding {
	v := reflect.New(c.typ).Elem()
	if value != nil {
		v.Set(reflect.ValueOf(value))
	}
	e := encoder{types: c.types}
	err := try(func() {
		tree := e.tree(v, 0)
		if _, isList := tree.([]any); isList { // a history takes [] for null, and [1] for 1
			tree = map[string]any{"list": tree}
		}
		e.content = jsonOf(tree)
	})
	if err != nil {
		e.content = jsonOf(e.describe(fmt.Sprintf("%T (%v)", value, err)))
	}
	return e.encoding
}

func jsonOf(tree any) (value history.Value) {
	if err := value.UnmarshalJSON(must(json.Marshal(tree))); err != nil {
		panic(err)
	}
	return value
}

func (e *encoder) describe(text string) any {
	e.opaque = true
	return map[string]any{opaqueField: strings.ToValidUTF8(text, "?")}
}

func (e *encoder) tree(v reflect.Value, depth int) any {
	depth++
	if depth > maxDepth {
		panic(errors.New("cyclic or deeply nested"))
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface, reflect.Slice, reflect.Map, reflect.Func, reflect.Chan, reflect.UnsafePointer:
		if v.IsNil() {
			return nil
		}
	}
	switch kind := v.Kind(); {
	case kind == reflect.Pointer:
		return e.pointerTree(v, depth)
	case kind == reflect.Interface:
		t := v.Elem().Type()
		if !e.types.add(t) {
			return e.describe("second type named " + t.String())
		}
		return map[string]any{t.String(): e.tree(v.Elem(), depth)}
	case kind == reflect.String:
		return textTree([]byte(v.String()))
	case isBytes(v.Type()):
		return textTree(v.Bytes())
	case kind == reflect.Slice, kind == reflect.Array:
		list := make([]any, v.Len())
		for i := range list {
			list[i] = e.tree(v.Index(i), depth)
		}
		return list
	case kind == reflect.Map:
		pairs := []any{}
		for key, value := range v.Seq2() {
			pairs = append(pairs, []any{e.tree(key, depth), e.tree(value, depth)})
		}
		slices.SortFunc(pairs, func(a, b any) int { return cmp.Compare(fmt.Sprintf("%#v", a), fmt.Sprintf("%#v", b)) })
		return pairs
	case kind == reflect.Struct:
		return e.structTree(v, depth)
	case kind == reflect.Bool:
		return v.Bool()
	case v.CanInt(): // not v.Interface(), whose type may have a lossy MarshalJSON
		return v.Int()
	case v.CanUint():
		return v.Uint()
	case v.CanFloat():
		return e.floatTree(v.Float())
	case v.CanComplex():
		return map[string]any{"real": e.floatTree(real(v.Complex())), "imag": e.floatTree(imag(v.Complex()))}
	}
	return e.describe(v.Type().String())
}

func (e *encoder) pointerTree(v reflect.Value, depth int) any {
	byValue := isMessage(v.Type().Elem())
	switch value := v.Interface().(type) {
	case *time.Location:
		switch value {
		case time.Local:
			return "Local"
		case time.UTC:
			return "UTC"
		}
		byValue = true
	case error: // errors.Is compares its address
		return e.describe(fmt.Sprintf("error %q", value))
	}
	if byValue {
		e.byValueDepth++
		defer func() { e.byValueDepth-- }()
	}
	e.pointers = append(e.pointers, pointer{address: v.UnsafePointer(), byValue: e.byValueDepth > 0})
	return map[string]any{"*": e.tree(v.Elem(), depth)}
}

func (e *encoder) structTree(v reflect.Value, depth int) any {
	if !v.CanAddr() {
		copied := reflect.New(v.Type()).Elem()
		copied.Set(v)
		v = copied
	}
	message := isMessage(v.Type())
	fields := map[string]any{}
	for field, value := range v.Fields() {
		if field.Name == "_" || message && slices.Contains(messageCaches, field.Name) {
			continue
		}
		before := e.specialFloats
		tree := e.tree(exposed(value), depth)
		if !value.IsZero() || e.specialFloats > before { // IsZero is true of negative zero
			fields[field.Name] = tree
		}
	}
	return fields
}

// messageCaches are the fields that protobuf's runtime changes when it reads a message.
var messageCaches = []string{"state", "sizeCache", "XXX_sizecache"}

// isMessage reports whether the type is a generated protobuf message.
func isMessage(t reflect.Type) bool {
	if t.Kind() != reflect.Struct || t.NumField() == 0 {
		return false
	}
	marked := t.Field(0).Type.Name() == "MessageState" || t.Field(t.NumField()-1).Name == "XXX_sizecache"
	return marked && reflect.PointerTo(t).Implements(reflect.TypeFor[interface{ ProtoMessage() }]())
}

func (e *encoder) floatTree(f float64) any {
	if math.IsNaN(f) || math.IsInf(f, 0) || f == 0 && math.Signbit(f) {
		e.specialFloats++
		return map[string]any{"float": fmt.Sprint(f), "bits": math.Float64bits(f)}
	}
	return f
}

func textTree(text []byte) any {
	if utf8.Valid(text) {
		return string(text)
	}
	return map[string]any{"base64": text}
}
