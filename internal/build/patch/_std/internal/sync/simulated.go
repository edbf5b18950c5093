package sync

import (
	"internal/abi"
	"unsafe"
)

//go:linkname simStableHasher runtime.simStableHasher
func simStableHasher() func(*abi.Type, unsafe.Pointer, uintptr) uintptr

// simHasher returns the hash function of a HashTrieMap.
func simHasher(typ *abi.MapType) hashFunc {
	stable := simStableHasher()
	if stable == nil {
		return typ.Hasher
	}
	return func(key unsafe.Pointer, seed uintptr) uintptr { return stable(typ.Key, key, seed) }
}
