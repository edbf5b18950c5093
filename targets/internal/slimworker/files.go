//go:build !rashomon_slim || rashomon_files

package main

import (
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

func init() {
	target = func(name string) (harness.Target, error) {
		if fromfile.Names(name) {
			return fromfile.Target(name)
		}
		return builtIn(name)
	}
}
