package settings

import "reflect"

// Copy copies every setting that both holders have, even if it is zero.
func Copy(to, from Holder) {
	carry(to, from, func(_, _ reflect.Value) bool { return true })
}

// Fill copies the settings that the destination does not set.
func Fill(to, from Holder) {
	carry(to, from, func(old, _ reflect.Value) bool { return !IsSet(old) })
}

// Override copies the settings that the source sets.
func Override(to, from Holder) {
	carry(to, from, func(_, value reflect.Value) bool { return IsSet(value) })
}

// Of returns the settings of a holder.
func Of(holder Holder) (values Values) {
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

func carry(to, from Holder, replaces func(old, value reflect.Value) bool) {
	for setting := range reflect.TypeFor[Values]().Fields() {
		source, inSource := from.locate(setting)
		destination, inDestination := to.locate(setting)
		if inSource && inDestination && replaces(destination.field, source.get()) {
			destination.set(source.get())
		}
	}
}
