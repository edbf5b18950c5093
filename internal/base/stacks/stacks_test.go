package stacks

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const goDump = `2026-01-01 an ordinary log line
SIGQUIT: quit

goroutine 2 gp=0xc000002380 m=nil [force gc (idle), 9 minutes]:
runtime.gopark(0x0?, 0x0?)
	/go/src/runtime/proc.go:460 +0xce fp=0x1 sp=0x2 pc=0x3

goroutine 7 gp=0xc000002540 m=nil [chan receive, 3 minutes]:
main.serve({0x1, 0x2})
	/src/main.go:30 +0x1d
created by main.main in goroutine 1
	/src/main.go:12 +0x25

goroutine 8 [sync.Mutex.Lock (durable), 2000000000 ns, synctest bubble 1 labels:{"node": "n1"}]:
sync.(*Mutex).Lock(...)
	/go/src/sync/mutex.go:46
example.com/kv.(*Store).Put(0xc0001)
	/src/store.go:51 +0x3a

goroutine 9 [sync.Mutex.Lock, 5000000000 ns]:
sync.(*Mutex).Lock(...)
	/go/src/sync/mutex.go:46
example.com/kv.(*Store).Put(0xc0002)
	/src/store.go:51 +0x3a
`

const javaDump = `Full thread dump OpenJDK 64-Bit Server VM (17.0.13+11 mixed mode, sharing):

"main" #1 prio=5 os_prio=0 cpu=812.31ms elapsed=61.02s tid=0x00007f nid=0x1c waiting on condition  [0x00007f]
   java.lang.Thread.State: WAITING (parking)
	at jdk.internal.misc.Unsafe.park(java.base@17.0.13/Native Method)
	- parking to wait for  <0x00000000e0> (a java.util.concurrent.CountDownLatch$Sync)
	at org.example.Server.join(Server.java:88)

"worker-1" #20 daemon prio=5 os_prio=0 tid=0x00007e nid=0x2a waiting for monitor entry  [0x00007e]
   java.lang.Thread.State: BLOCKED (on object monitor)
	at org.example.Log.append(Log.java:12)

"VM Thread" os_prio=0 cpu=3.1ms elapsed=61.0s tid=0x00007d nid=0x1e runnable
`

func TestRead(t *testing.T) {
	for dump, want := range map[string][]string{
		goDump:   {"2 sync.Mutex.Lock 2s 5s kv.(*Store).Put (store.go:51)", "1 chan receive 3m0s 3m0s main.serve (main.go:30)"},
		javaDump: {"1 BLOCKED (on object monitor) 0s 0s org.example.Log.append (Log.java:12)", "1 WAITING (parking) 0s 0s org.example.Server.join (Server.java:88)"},
		"goroutine 1 [running]:\n(\n\t:1\n\tat (": nil,
	} {
		for _, text := range []string{dump, strings.ReplaceAll(dump, "\n", "\r\n")} {
			var got []string
			for _, g := range Read(strings.NewReader(text)) {
				got = append(got, fmt.Sprintf("%d %s %v %v %v", g.Count, g.State, g.Shortest, g.Longest, g.Where()))
			}
			if !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	}
}
