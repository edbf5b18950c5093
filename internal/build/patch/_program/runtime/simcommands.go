package runtime

import "internal/runtime/protocol"

// simObey executes the harness's command, and reports whether there was one.
func simObey() bool {
	const setTracer = 0x59616d61 // PR_SET_PTRACER
	h := simHeader()
	switch h.Command {
	case protocol.DumpStacks:
		systemstack(func() { simUnnoticed(simDumpStacks) })
	case protocol.AllowDebugger: // it fails where no permission is needed
		simHostCall(simPrctl, setTracer, uintptr(h.Debugger), 0, 0, 0, 0)
	default:
		return false
	}
	h.Command = 0
	return true
}

// simDumping is set while simDumpStacks prints.
var simDumping bool

// simDumpStacks prints the program's goroutines as a crash would, with the virtual time for which each has waited.
func simDumpStacks() {
	simDumping, simHeader().StackBytes = true, 0
	forEachGRace(func(gp *g) {
		status := readgstatus(gp) &^ _Gscan
		if status != _Gwaiting && status != _Grunnable || isSystemGoroutine(gp, false) {
			return
		}
		if status == _Gwaiting {
			print("goroutine ", gp.goid, " [", gp.waitreason.String(), ", ", simHeader().Now-gp.waitsince, " ns]:\n")
		} else {
			print("goroutine ", gp.goid, " [runnable]:\n")
		}
		traceback(^uintptr(0), ^uintptr(0), 0, gp)
		print("\n")
	})
	simDumping = false
}
