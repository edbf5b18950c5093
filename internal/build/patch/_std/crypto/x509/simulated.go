package x509

import "unsafe"

//go:linkname simIdentity runtime.simIdentity
func simIdentity() unsafe.Pointer
