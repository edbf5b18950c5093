//go:build !linux

package command

func lacksSeccomp() bool { return true }
