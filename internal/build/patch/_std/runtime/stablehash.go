package runtime

import (
	"internal/abi"
	"internal/runtime/atomic"
	"internal/runtime/maps"
	"unsafe"
)

// In a deterministic process, maps hash a heap pointer by a serial number that it gets when it is first
// hashed. Addresses vary with the timing of the garbage collector, and so would the order of iteration.

// simSerials is an open-addressing table outside the heap, so that it keeps no object alive.
var simSerials struct {
	mu    mutex
	slots uintptr // the address of size entries
	size  uintptr // a power of two
	used  uintptr
	// Goroutines outside the bubble run at unpredictable times, so they count separately.
	inside, outside uint64
}

type simSerial struct {
	address uintptr // 0 if the slot is free
	number  uint64
}

func simUseStableHash() {
	if bubbleSeed.Load() != 0 {
		simRebuildSerials(1 << 12)
		maps.StableHash = simStableHash
	}
}

//go:linkname simStableHasher
func simStableHasher() func(*abi.Type, unsafe.Pointer, uintptr) uintptr { return maps.StableHash }

// simStableHash is typehash with serial numbers in place of heap pointers.
func simStableHash(t *abi.Type, p unsafe.Pointer, h uintptr) uintptr {
	if !t.Pointers() {
		return typehash(t, p, h)
	}
	switch t.Kind() {
	case abi.Pointer, abi.Chan, abi.UnsafePointer:
		return uintptr(splitMix(simSerialOf(*(*uintptr)(p))*golden ^ uint64(h)))
	case abi.Interface:
		dynamic, data := (*eface)(p)._type, &(*eface)(p).data
		if dynamic != nil && len((*interfacetype)(unsafe.Pointer(t)).Methods) > 0 {
			dynamic = (*iface)(p).tab.Type
		}
		switch {
		case dynamic == nil || dynamic.Equal == nil: // the latter panics
			return typehash(t, p, h)
		case dynamic.IsDirectIface():
			return simStableHash(dynamic, unsafe.Pointer(data), h+1)
		}
		return simStableHash(dynamic, *data, h+1)
	case abi.Array:
		array := (*arraytype)(unsafe.Pointer(t))
		for i := range array.Len {
			h = simStableHash(array.Elem, add(p, i*array.Elem.Size_), h)
		}
		return h
	case abi.Struct:
		for _, field := range (*structtype)(unsafe.Pointer(t)).Fields {
			if !field.Name.IsBlank() {
				h = simStableHash(field.Typ, add(p, field.Offset), h)
			}
		}
		return h
	}
	return typehash(t, p, h)
}

func simSerialOf(address uintptr) uint64 {
	if spanOfHeap(address) == nil {
		return uint64(address)
	}
	s := &simSerials
	lock(&s.mu)
	if s.used >= s.size/2 {
		simRebuildSerials(2 * s.size)
	}
	slot := simSerialSlot(address)
	if slot.address == 0 {
		s.used++
		if getg().bubble != nil {
			s.inside++
			*slot = simSerial{address, s.inside}
		} else {
			s.outside--
			*slot = simSerial{address, s.outside}
		}
	}
	number := slot.number
	unlock(&s.mu)
	return number
}

func simSerialAt(slots, i uintptr) *simSerial {
	return (*simSerial)(unsafe.Pointer(slots + i*unsafe.Sizeof(simSerial{})))
}

func simSerialSlot(address uintptr) *simSerial {
	for i := uintptr(splitMix(uint64(address))); ; i++ {
		if slot := simSerialAt(simSerials.slots, i&(simSerials.size-1)); slot.address == address || slot.address == 0 {
			return slot
		}
	}
}

// simRebuildSerials moves the entries of objects that are still allocated to a table of the given size.
func simRebuildSerials(size uintptr) {
	const entry = unsafe.Sizeof(simSerial{})
	s := &simSerials
	old, oldSize := s.slots, s.size
	s.slots, s.size, s.used = uintptr(sysAlloc(size*entry, &memstats.other_sys, "map serials")), size, 0
	if s.slots == 0 {
		throw("out of memory")
	}
	for i := range oldSize {
		slot := simSerialAt(old, i)
		if span := spanOfHeap(slot.address); span != nil && !span.isFree(span.objIndex(slot.address)) {
			*simSerialSlot(slot.address) = *slot
			s.used++
		}
	}
	if old != 0 {
		sysFree(unsafe.Pointer(old), oldSize*entry, &memstats.other_sys)
	}
}

// simForgetSerials is called after a garbage collection, so that a new object never inherits the serial
// number of the one that had its address.
func simForgetSerials() {
	if s := &simSerials; s.size > 0 {
		lock(&s.mu)
		simRebuildSerials(s.size)
		unlock(&s.mu)
	}
}

// simChannels counts the channels of bubbles.
var simChannels atomic.Uintptr

// simChannelSerial returns the number that orders a new channel in select statements, or 0 to use its
// address. That order decides which of two timers is started first.
func simChannelSerial() uintptr {
	if getg().bubble == nil {
		return 0
	}
	return simChannels.Add(1)
}
