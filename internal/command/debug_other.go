//go:build !linux

package command

import "os/exec"

// dieWithCommand does nothing, because debug requires Linux.
func dieWithCommand(*exec.Cmd) (release func()) { return func() {} }
