// This program is the node in the tests of Program.Package. Its first argument selects what it does.
package main

import (
	"fmt"
	"os"
	"time"
)

var behaviors = map[string]func(){
	"process": process, "signals": signals, "finalizer": finalizer, "mapped": mapped, "durable": durable, "full": full, "offsets": offsets, "filecalls": fileCalls,
	"unix": unixSockets, "bulk": bulk, "gossip": gossip, "echo": echo, "client": client, "clock": clock, "stamps": stamps,
	"poll": poll, "yield": yield, "spin": spin, "retry": retry, "callspin": callSpin,
	"machine": machine, "watch": watch, "secrets": secrets, "addresses": addresses, "hoard": hoard, "hoardmapped": hoardMapped, "ballast": ballast, "fill": fill, "picky": picky,
	"panic": func() { panic("planted") }, "exit": func() { os.Exit(3) }, "child": child, "epoll": epoll, "outside": outside,
	"format": format, "formatted": formatted,
}

func main() {
	behaviors[os.Args[1]]()
	fmt.Println("done")
	for {
		time.Sleep(time.Hour)
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
