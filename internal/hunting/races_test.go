package hunting

import (
	"fmt"
	"testing"
)

func TestRaceReport(t *testing.T) {
	const report = `==================
WARNING: DATA RACE
Write at 0x00c000124000 by goroutine 7:
  runtime.mapassign_faststr()
      /go/src/internal/runtime/maps/runtime_faststr.go:263 +0x0
  example.com/store.(*DB).put()
      /src/db.go:12 +0x44
  main.serve()
      /src/main.go:30 +0x44

Previous read at 0x00c000124000 by main goroutine:
  main.main()
      /src/main.go:9 +0x88

Goroutine 7 (running) created at:
`
	const want = "[Write example.com/store.(*DB).put /src/db.go:12 read main.main /src/main.go:9]"
	if found := raceReport.FindStringSubmatch(report); found == nil || fmt.Sprint(found[1:]) != want {
		t.Errorf("got %q", found)
	}
}
