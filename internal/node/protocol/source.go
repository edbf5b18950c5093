package protocol

import _ "embed"

// Source is the text of protocol.go, which package patch adds to the standard library.
//
//go:embed protocol.go
var Source string
