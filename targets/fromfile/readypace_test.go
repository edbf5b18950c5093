package fromfile

import (
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestReadyPacerStartsFewPrograms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const poll = 20 * time.Millisecond
		var pacer readyPacer
		ready, tries := time.Now().Add(10*time.Second), 0
		try := func() error {
			tries++
			if time.Now().Before(ready) {
				return io.EOF
			}
			return nil
		}
		for pacer.check(try) != nil {
			time.Sleep(poll)
		}
		if late := time.Since(ready); tries > 25 || late < 0 || late > maxReadyPause+poll {
			t.Errorf("it succeeded %v late, after %d tries", late, tries)
		}
		if pacer.check(func() error { return io.EOF }) == nil {
			t.Error("a success was repeated without a check")
		}
	})
}
