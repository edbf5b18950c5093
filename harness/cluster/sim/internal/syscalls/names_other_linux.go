//go:build !amd64 && !arm64

package syscalls

var names = map[uintptr]string{424: sharedNames}
