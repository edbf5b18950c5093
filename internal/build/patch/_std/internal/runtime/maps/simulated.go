package maps

import (
	"internal/abi"
	"unsafe"
)

// StableHash, if not nil, hashes keys that may contain pointers. The runtime sets it before any map exists.
var StableHash func(t *abi.Type, key unsafe.Pointer, seed uintptr) uintptr

func usesStableHash(typ *abi.MapType) bool {
	return StableHash != nil && typ.Key.Pointers() && typ.Key.Kind() != abi.String
}

func hashKey(typ *abi.MapType, key unsafe.Pointer, seed uintptr) uintptr {
	if usesStableHash(typ) {
		return StableHash(typ.Key, key, seed)
	}
	return typ.Hasher(key, seed)
}
