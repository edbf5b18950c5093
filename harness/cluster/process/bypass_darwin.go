package process

import "github.com/rashomon-io/rashomon/harness/cluster"

// bypass asks lsof, which is part of macOS.
func bypass(groups map[int]cluster.Node) *cluster.Bypass {
	return bypassByLsof("/usr/sbin/lsof", groups)
}
