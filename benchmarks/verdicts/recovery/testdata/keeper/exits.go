package main

import (
	"log"
	"os"
	"time"
)

// keepDiary writes to the disk ten times a second. It ignores errors, unless it has one of these behaviors:
//
//	gives-up      it exits
//	dereferences  it uses a nil pointer
//	complains     it logs a line that the target forbids
func keepDiary() {
	for range time.Tick(100 * time.Millisecond) {
		err := write("diary", string(make([]byte, 4096)), os.O_APPEND)
		switch {
		case err == nil:
		case behavior == "gives-up":
			log.Fatal(err)
		case behavior == "dereferences":
			log.Print(err)
			var backup *os.ProcAttr
			log.Print(backup.Dir)
		case behavior == "complains":
			log.Print("INVARIANT BROKEN")
		}
	}
}

// quit makes n2 exit, whatever its disk and its peers do. It has these behaviors:
//
//	quits-early      during the warm-up
//	quits            some seconds after the first fault
//	quits-restarted  some seconds after a restart, such as the one that ends a disk fault
func quit() {
	_, err := os.Stat("started")
	restarted := err == nil
	if !restarted {
		must(write("started", "", os.O_TRUNC))
	}
	after := map[string]time.Duration{"quits-early": time.Second, "quits": 5 * time.Second}[behavior]
	if restarted {
		after = map[string]time.Duration{"quits-restarted": 5 * time.Second}[behavior]
	}
	if name == "n2" && after > 0 {
		time.Sleep(after)
		log.Fatal("quitting")
	}
}
