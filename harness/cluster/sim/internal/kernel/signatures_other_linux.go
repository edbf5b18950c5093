//go:build !amd64

package kernel

var architectureSignatures map[uintptr]arguments
