package patch

// An edit replaces a text that its file has once, by one of as many lines.
type edit struct{ file, old, new string }

// edits are what the toolchain's own sources lack, beside _runtime/turns.go, which has the
// rest. They change neither lines nor types: so what runtime exports stays the same, and
// packages that do not import it need not be compiled again.
var edits = []edit{
	// Of all goroutines in bubbles, one has the turn.
	{"runtime/synctest.go", "	bubble.now = synctestBaseTime\n", "	bubble.now = synctestBaseTime; beginTurns(gp)\n"},
	{"runtime/synctest.go", "	gp.bubble = bubble\n	defer func() {\n", "	gp.bubble = bubble\n	defer func() { endTurn(gp)\n"},
	{"runtime/synctest.go", "		runqput(pp, bubble.main, true)\n", "		if !queuesForTurn(bubble.main) { runqput(pp, bubble.main, true) }\n"},
	{"runtime/proc.go", "	runqput(mp.p.ptr(), gp, next)\n", "	if !queuesForTurn(gp) { runqput(mp.p.ptr(), gp, next) }\n"},
	{"runtime/proc.go", "		runqput(pp, newg, true)\n", "		if !queuesForTurn(newg) { runqput(pp, newg, true) }\n"},
	{"runtime/proc.go", "	if tryWakeP {\n", "	if queuesForTurn(gp) { goto top }; if tryWakeP {\n"},

	// Who waits, ends or yields passes it on; who is preempted does not.
	{"runtime/proc.go", "	if fn := mp.waitunlockf; fn != nil {\n", "	lifted := liftTurn(gp); if fn := mp.waitunlockf; fn != nil {\n"},
	{"runtime/proc.go", "			execute(gp, true) // Schedule it back, never returns.\n", "			if lifted { turns.holder.set(gp) }; execute(gp, true)\n"},
	{"runtime/proc.go", "		bubble.decActive()\n	}\n\n	schedule()\n", "		bubble.decActive()\n	}\n	if lifted { passTurn() }\n	schedule()\n"},
	{"runtime/proc.go", "	casgstatus(gp, _Grunning, _Gdead)\n", "	casgstatus(gp, _Grunning, _Gdead); endTurn(gp)\n"},
	{"runtime/proc.go", "	if preempted && sched.gcwaiting.Load() {\n", "	if !preempted && yieldsTurn(gp) { schedule() }; if preempted && sched.gcwaiting.Load() {\n"},
	{"runtime/proc.go", "	runqput(pp, gp, false)\n	schedule()\n", "	if !yieldsTurn(gp) { runqput(pp, gp, false) }\n	schedule()\n"},
	{"runtime/proc.go", "		gogo(&gp.sched) // never return\n	}\n	goschedImpl(gp, false)\n", "		gogo(&gp.sched)\n	}\n	goschedImpl(gp, true)\n"}, // a preemption during a large allocation
	{"runtime/coro.go", "		bubble.incActive()\n", "		bubble.incActive(); liftTurn(gp)\n"},
	{"runtime/coro.go", "		bubble.decActive()\n", "		turns.holder.set(gnext); bubble.decActive()\n"},

	// A goroutine belongs to the node that began it, also by way of a timer.
	{"runtime/proc.go", "		newg.bubble = callergp.bubble\n", "		newg.bubble = callergp.bubble; newg.valgrindStackID = callergp.valgrindStackID\n"},
	{"runtime/time.go", "	t.modify(when, period, f, arg, 0)\n", "	t.modify(when, period, f, arg, getg().valgrindStackID)\n"},
	{"runtime/time.go", "	f(arg, seq, delay)\n", "	getg().valgrindStackID = seq; f(arg, seq, delay)\n"},

	// Who waits for a mutex does not keep time from passing: its holder may sleep.
	{"runtime/runtime2.go", "	waitReasonSyncCondWait:          true,\n", "	waitReasonSyncCondWait: true, waitReasonSyncMutexLock: true, waitReasonSyncRWMutexRLock: true, waitReasonSyncRWMutexLock: true,\n"},
	{"runtime/sema.go", "func internal_sync_nanotime() int64 {\n", "func internal_sync_nanotime() int64 { if bubble := getg().bubble; bubble != nil { return bubble.now }\n"},

	// Whatever is random in a bubble follows from its seed: maps, select, timers, math/rand
	// and crypto/rand.
	{"runtime/runtime1.go", "	{name: \"cgocheck\", value: &debug.cgocheck},\n", "	{name: \"bubbleseed\", atomic: &bubbleSeed}, {name: \"cgocheck\", value: &debug.cgocheck},\n"},
	{"runtime/rand.go", "	mp := getg().m\n	c := &mp.chacha8\n", "	if bubbled() { return valueRandom() }; mp := getg().m\n	c := &mp.chacha8\n"},
	{"runtime/rand.go", "func maps_rand() uint64 {\n", "func maps_rand() uint64 { if bubbled() { return orderRandom() }\n"},
	{"runtime/rand.go", "func mrandinit(mp *m) {\n", "func mrandinit(mp *m) { rand := bootstrapRand\n"},
	{"runtime/select.go", "		j := cheaprandn(uint32(norder + 1))\n", "		j := cheaprandn(uint32(norder + 1)); if bubbled() { j = uint32(orderRandom()>>32) % uint32(norder+1) }\n"},
	{"runtime/iface.go", "func typeAssert(s *abi.TypeAssert, t *_type) *itab {\n", "func typeAssert(s *abi.TypeAssert, t *_type) *itab { cheaprand := steadyRandom\n"},
	{"runtime/iface.go", "func interfaceSwitch(s *abi.InterfaceSwitch, t *_type) (int, *itab) {\n", "func interfaceSwitch(s *abi.InterfaceSwitch, t *_type) (int, *itab) { cheaprand := steadyRandom\n"},
	{"runtime/time.go", "			t.rand = cheaprand()\n", "			t.rand = uint32(orderRandom())\n"},
	{"crypto/internal/sysrand/rand.go", "var testingOnlyFailRead bool\n", "//go:linkname bubbleRead\n"},
	{"crypto/internal/sysrand/rand.go", "\n// Read fills b with", "func bubbleRead(b []byte) bool; var testingOnlyFailRead bool\n// Read fills b with"},
	{"crypto/internal/sysrand/rand.go", "func Read(b []byte) {\n", "func Read(b []byte) { if bubbleRead(b) { return }\n"},

	// What a bubble finds is always the same, too: the hashes of maps, and where the heap begins.
	{"runtime/rand.go", "	globalRand.state.Init(*seed)\n", "	if bubbleSeed.Load() != 0 { *seed = [32]byte{1} }; globalRand.state.Init(*seed)\n"},

	// A stack trace says how long a goroutine has waited in virtual time.
	{"runtime/proc.go", "	mp.waitTraceSkip = traceskip\n", "	mp.waitTraceSkip = traceskip; if gp.bubble != nil { gp.waitsince = gp.bubble.now }\n"},
	{"runtime/traceback.go", "	if waitfor >= 1 {\n", "	if gp.bubble != nil { if gpstatus == _Gwaiting && gp.waitsince != 0 { print(\", \", gp.bubble.now-gp.waitsince, \" ns\") } } else if waitfor >= 1 {\n"},

	// Where there is one processor, who has it need not look for another that is idle.
	{"runtime/proc.go", "func wakep() {\n", "func wakep() { if gomaxprocs == 1 { return }\n"},

	// Memory is seldom used twice, so each page of the heap costs a fault: let there be few, and large.
	{"runtime/mheap.go", "	sysMap(unsafe.Pointer(v), nBase-v, &gcController.heapReleased, \"heap\")\n", "	sysMap(unsafe.Pointer(v), nBase-v, &gcController.heapReleased, \"heap\"); if bubbleSeed.Load() != 0 { sysHugePage(unsafe.Pointer(v), nBase-v) }\n"},
}
