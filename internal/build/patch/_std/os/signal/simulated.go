package signal

import (
	"os"
	"slices"
	"syscall"
	"unsafe"
)

//go:linkname simInNode runtime.simInNode
func simInNode() bool

//go:linkname simIdentity runtime.simIdentity
func simIdentity() unsafe.Pointer

// A simHandler is a call of Notify or Ignore in a simulated process.
type simHandler struct {
	process unsafe.Pointer
	channel chan<- os.Signal // nil for Ignore
	signal  os.Signal        // nil means all
}

// simHandlers needs no lock, because one simulated goroutine runs at a time.
var simHandlers []simHandler

func simNotify(c chan<- os.Signal, signals []os.Signal) {
	if len(signals) == 0 {
		signals = []os.Signal{nil}
	}
	for _, signal := range signals {
		simHandlers = append(simHandlers, simHandler{simIdentity(), c, signal})
	}
}

func simReset(signals []os.Signal) {
	simHandlers = slices.DeleteFunc(simHandlers, func(h simHandler) bool {
		return h.process == simIdentity() && (len(signals) == 0 || slices.Contains(signals, h.signal))
	})
}

func simStop(c chan<- os.Signal) {
	simHandlers = slices.DeleteFunc(simHandlers, func(h simHandler) bool { return h.channel == c })
}

//go:linkname simDeliverVar github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks.deliver
var simDeliverVar = simDeliver

// simDeliver passes a signal to the channels of a process, and reports whether the process handles or ignores it.
func simDeliver(process unsafe.Pointer, signal syscall.Signal) (handled bool) {
	var notified []chan<- os.Signal
	for _, h := range simHandlers {
		if h.process != process || h.signal != nil && h.signal != signal || slices.Contains(notified, h.channel) {
			continue
		}
		notified = append(notified, h.channel)
		select {
		case h.channel <- signal:
		default:
		}
	}
	return len(notified) > 0
}
