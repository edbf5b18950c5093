package tracer

// Older versions of golang.org/x/sys/unix lack these constants of Linux. A module from "rashomon init" pins
// the version that the user's server ships with, and must give that up if this package needs a newer one.
const (
	seccompSetModeFilter  = 1
	seccompFlagSpecAllow  = 4
	seccompRetKillProcess = 0x80000000
	seccompRetTrace       = 0x7ff00000
	seccompRetAllow       = 0x7fff0000
	ntX86XState           = 0x202
)
