package settings

import (
	"cmp"
	"reflect"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Copy copies every setting that both structs have, even if it is zero. Like [Fill] and [Override], it panics if
// a struct is neither [Values] nor one of those that it describes.
func Copy[T any](to *T, from any) {
	carry(to, from, func(_, _ reflect.Value) bool { return true })
}

// Fill copies the settings that the destination does not set.
func Fill[T any](to *T, from any) {
	carry(to, from, func(old, _ reflect.Value) bool { return !IsSet(old) })
}

// Override copies the settings that the source sets.
func Override[T any](to *T, from any) {
	carry(to, from, func(_, value reflect.Value) bool { return IsSet(value) })
}

// Of returns the settings that a struct holds.
func Of(holder any) (values Values) {
	Copy(&values, holder)
	return values
}

// IsSet reports whether a setting is neither zero nor empty.
func IsSet(value reflect.Value) bool {
	if kind := value.Kind(); kind == reflect.Slice || kind == reflect.Map {
		return value.Len() > 0
	}
	return !value.IsZero()
}

func carry(to, from any, replaces func(old, value reflect.Value) bool) {
	for setting := range reflect.TypeFor[Values]().Fields() {
		source, inSource := locate(reflect.ValueOf(from), setting)
		destination, inDestination := locate(reflect.ValueOf(to).Elem(), setting)
		if inSource && inDestination && replaces(destination.field, source.get()) {
			destination.set(source.get())
		}
	}
}

// A location is the field in which a struct holds a setting.
type location struct {
	field reflect.Value
	name  string // such as "history.Manifest.Nodes"
}

func locate(holder reflect.Value, setting reflect.StructField) (_ location, found bool) {
	var path string
	typeName := holder.Type().String() // Packages harness and spec import this one.
	switch typeName {
	case "settings.Values", "spec.Trial":
		path = setting.Name
	case "harness.Trial", "harness.Defaults", "history.Manifest", "history.Request":
		path = setting.Tag.Get(strings.ToLower(holder.Type().Name()))
	default:
		panic("settings: " + typeName + " holds no settings")
	}
	if path == "" {
		return location{}, false
	}
	for name := range strings.SplitSeq(path, ".") {
		holder = holder.FieldByName(name)
	}
	return location{holder, typeName + "." + path}, true
}

// These fields represent their settings differently from [Values].
const (
	nodeNames    = "history.Manifest.Nodes"
	recordedRate = "history.Manifest.RatePerSecond" // 0 means no limit
	memoryBytes  = "harness.Trial.Options.Budget.MemoryBytes"
)

func (l location) get() reflect.Value {
	switch l.name {
	case nodeNames:
		return reflect.ValueOf(l.field.Len())
	case recordedRate:
		return reflect.ValueOf(cmp.Or(l.field.Float(), -1))
	case memoryBytes:
		return reflect.ValueOf(l.field.Uint() >> 20)
	}
	return l.field
}

func (l location) set(value reflect.Value) {
	switch l.name {
	case nodeNames:
		l.field.Set(reflect.ValueOf(cluster.Names(int(value.Int()))))
	case recordedRate:
		l.field.SetFloat(max(value.Float(), 0))
	case memoryBytes:
		l.field.SetUint(value.Uint() << 20)
	default:
		l.field.Set(value.Convert(l.field.Type()))
	}
}
