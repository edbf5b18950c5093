package process

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// bypass asks lsof, which is part of macOS.
func bypass(groups map[int]cluster.Node) *worlds.Bypass {
	return bypassByLsof("/usr/sbin/lsof", groups)
}
