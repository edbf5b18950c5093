package runtime

import (
	"internal/runtime/protocol"
	"unsafe"
)

// simShareCounters moves the pages that have the counters of go build -cover to the shared memory, where the
// harness can read them however the program ends. No counter has been set yet, but the first and the last page
// also have other variables.
func simShareCounters() {
	const mapShared = 1
	page, first, last := physPageSize, firstmoduledata.covctrs, firstmoduledata.ecovctrs
	start, end := alignDown(first, page), alignUp(last, page)
	if first == last || end-start > protocol.CoverageSize {
		return
	}
	memmove(simAt(protocol.Counters), unsafe.Pointer(start), page)
	memmove(simAt(protocol.Counters+end-start-page), unsafe.Pointer(end-page), page)
	if simHostCall(simMmap, start, end-start, _PROT_READ|_PROT_WRITE, mapShared|_MAP_FIXED, protocol.MemoryFD, protocol.Counters) == int(start) {
		simHeader().CounterOffset, simHeader().CounterBytes = uint32(first-start), uint32(last-first)
	}
}

// simShareMetadata appends the description of a covered package to the shared memory.
func simShareMetadata(p unsafe.Pointer, length uint32) {
	h := simHeader()
	at := uintptr(h.MetadataBytes)
	if at+4+uintptr(length) > protocol.CoverageSize {
		h.CounterBytes = 0 // the counters cannot be read without it
		return
	}
	*(*uint32)(simAt(protocol.Metadata + at)) = length
	memmove(simAt(protocol.Metadata+at+4), p, uintptr(length))
	h.MetadataBytes += 4 + length
}
