package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

var (
	id     = flag.String("id", "", "the node's name")
	starts int
)

func process() {
	check(flag.CommandLine.Parse(os.Args[2:]))
	starts++
	for fd := 3; fd < 20; fd++ {
		if _, err := syscall.Write(fd, []byte("x")); err != syscall.EBADF {
			panic(fmt.Sprint("descriptor ", fd, " is open"))
		}
	}
	fmt.Println("program", os.Args[0], "id", *id, "env", os.Getenv("NODE"), os.Getenv("HARNESS_ONLY"), "starts", starts, "host", must(os.Hostname()), "dir", must(os.Getwd()))
	fmt.Println("same pid", os.Getpid() == syscall.Getpid(), "born", time.Now().UnixNano())
}

func signals() {
	received := make(chan os.Signal, 1)
	signal.Notify(received, syscall.SIGHUP, syscall.SIGTERM)
	check(syscall.Kill(os.Getpid(), syscall.SIGHUP))
	for s := range received {
		if fmt.Println("got", s); s == syscall.SIGTERM {
			signal.Stop(received)
		}
	}
}

func finalizer() {
	runtime.SetFinalizer(new([64]byte), func(*[64]byte) { fmt.Println("finalized") })
	runtime.AddCleanup(new([64]byte), func(int) { fmt.Println("cleaned up") }, 0)
	for range 100 {
		time.Sleep(time.Second)
	}
}

func clock() {
	for began := time.Now(); ; time.Sleep(time.Second) {
		var now syscall.Timeval
		check(syscall.Gettimeofday(&now))
		fmt.Println("year", time.Now().Year(), time.Unix(now.Unix()).Year(), "after", time.Since(began).Round(time.Second))
	}
}

func poll() {
	var mu sync.Mutex
	for end := time.Now().Add(500 * time.Millisecond); time.Now().Before(end); mu.Unlock() {
		mu.Lock()
	}
	for began := time.Now(); time.Since(began) < 100*time.Millisecond; {
		_, _ = os.Stat("absent")
	}
}

func yield() {
	var ready atomic.Bool
	time.AfterFunc(500*time.Millisecond, func() { ready.Store(true) })
	for !ready.Load() {
		runtime.Gosched()
	}
}

func spin() {
	for {
	}
}

func callSpin() {
	for {
		_, _ = os.Stat(".")
	}
}

// retry waits for two seconds in each of several loops that never block.
func retry() {
	var mu sync.Mutex
	file, logger := must(os.Create("log")), log.New(os.Stderr, "", 0)
	for _, attempt := range []func(){
		func() { logger.Print(".") },
		func() { _, _ = os.Stat("absent") },
		func() { mu.Lock(); defer mu.Unlock() },
		func() { must(file.WriteString(".")) },
	} {
		var ready atomic.Bool
		time.AfterFunc(2*time.Second, func() { ready.Store(true) })
		for !ready.Load() {
			attempt()
		}
	}
}

func child() { _ = exec.Command("/bin/true").Run() }

func epoll() { _, _ = syscall.EpollCreate1(0) }

func outside() { _ = os.WriteFile("/etc/rashomon-test", nil, 0o600) }

// stamps counts the readings of the wall clock that are not later than the one before, in each of three seconds.
func stamps() {
	var last int64
	for range 3 {
		repeated := 0
		for range 100 {
			now := time.Now().UnixNano()
			if now <= last {
				repeated++
			}
			last = now
		}
		fmt.Print(repeated, " ")
		time.Sleep(time.Second)
	}
}
