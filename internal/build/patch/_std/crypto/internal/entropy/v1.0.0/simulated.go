package entropy

import _ "unsafe"

//go:linkname simEntropy runtime.simEntropy
//go:noescape
func simEntropy(seed []byte) bool
