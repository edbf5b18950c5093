package live

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// What is no terminal gets lines, at longer and longer intervals, and none after the end.
func TestPlainLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		began := time.Now()
		display := To(To(&out))
		stop := display.Show(func() string { return time.Since(began).String() })
		time.Sleep(5 * time.Minute)
		fmt.Fprintln(display, "news")
		stop()
		time.Sleep(time.Hour)
		if got, want := out.String(), "2s\n4s\n8s\n16s\n32s\n1m4s\n2m4s\n3m4s\n4m4s\nnews\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestShowPrintsOnlyChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		texts := []string{"0 done", "0 done", "", "0 done", "1 done", "2 done"}
		stop := To(&out).Show(func() string {
			text := texts[0]
			if len(texts) > 1 {
				texts = texts[1:]
			}
			return text
		})
		time.Sleep(time.Hour)
		stop()
		if got, want := out.String(), "0 done\n1 done\n2 done\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestTimePrintsOnce(t *testing.T) {
	for wait, want := range map[time.Duration]string{time.Second: "", time.Hour: "raft: checking, 2 s …\n"} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			stop := To(&out).Time("raft", "checking, %.0f s …")
			time.Sleep(wait)
			stop()
			if got := out.String(); got != want {
				t.Errorf("after %v: got %q, want %q", wait, got, want)
			}
		})
	}
}

func TestEachNoticePrintsOnce(t *testing.T) {
	var out strings.Builder
	display := To(&out)
	for range 2 {
		notice := display.Notice()
		for _, text := range []string{"", "waiting for n1", "waiting for n1", "waiting for n2"} {
			notice.Set(text)
		}
		notice.Close()
	}
	if got, want := out.String(), "waiting for n1\nwaiting for n1\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
