package settings

import (
	"cmp"
	"reflect"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A Holder refers to a struct that has some of the settings. A *Values is one, and a *spec.Trial converts to that.
type Holder interface {
	locate(setting reflect.StructField) (_ location, found bool)
}

// InTrial returns the holder for a *harness.Trial. Package harness imports this one, so the type cannot be named here.
func InTrial[T any](trial *T) Holder { return tagged{reflect.ValueOf(trial).Elem(), "trial"} }

// InDefaults returns the holder for a *harness.Defaults.
func InDefaults[T any](defaults *T) Holder {
	return tagged{reflect.ValueOf(defaults).Elem(), "defaults"}
}

// InManifest returns the holder for a manifest.
func InManifest(m *history.Manifest) Holder { return tagged{reflect.ValueOf(m).Elem(), "manifest"} }

// InRequest returns the holder for the request of a manifest.
func InRequest(r *history.Request) Holder { return tagged{reflect.ValueOf(r).Elem(), "request"} }

func (v *Values) locate(setting reflect.StructField) (location, bool) {
	return location{field: reflect.ValueOf(v).Elem().FieldByIndex(setting.Index)}, true
}

// A tagged holder has each setting in the field that a tag of [Values] names.
type tagged struct {
	holder reflect.Value
	tag    string
}

func (t tagged) locate(setting reflect.StructField) (location, bool) {
	path, option, _ := strings.Cut(setting.Tag.Get(t.tag), ",")
	if path == "" {
		return location{}, false
	}
	field := t.holder
	for name := range strings.SplitSeq(path, ".") {
		field = field.FieldByName(name)
	}
	return location{field, form(option)}, true
}

// A form is the option of a tag whose field represents its setting differently from [Values].
type form string

const (
	nodeNames       form = "names"         // instead of their number
	zeroIsUnlimited form = "zerounlimited" // instead of a negative rate
	inBytes         form = "bytes"         // instead of MiB
)

// A location is the field in which a struct holds a setting.
type location struct {
	field reflect.Value
	form  form
}

func (l location) get() reflect.Value {
	switch l.form {
	case nodeNames:
		return reflect.ValueOf(l.field.Len())
	case zeroIsUnlimited:
		return reflect.ValueOf(cmp.Or(l.field.Float(), -1))
	case inBytes:
		return reflect.ValueOf(l.field.Uint() >> 20)
	}
	return l.field
}

func (l location) set(value reflect.Value) {
	switch l.form {
	case nodeNames:
		l.field.Set(reflect.ValueOf(cluster.Names(int(value.Int()))))
	case zeroIsUnlimited:
		l.field.SetFloat(max(value.Float(), 0))
	case inBytes:
		l.field.SetUint(value.Uint() << 20)
	default:
		l.field.Set(value.Convert(l.field.Type()))
	}
}
