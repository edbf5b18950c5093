//go:build !amd64

package tracer

import "errors"

// Start fails on this architecture.
func Start(config Config) (Program, error) {
	config.Kernel.Files.Release()
	return nil, errors.New("only linux/amd64 can simulate programs other than Go packages")
}

// Processor returns "" on this architecture.
func Processor() string { return "" }
