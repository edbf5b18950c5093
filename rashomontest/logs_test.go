package rashomontest_test

import (
	"context"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/rashomontest"
)

func TestIgnoreLogs(t *testing.T) {
	system := rashomontest.System{
		Name: "store", Main: func(rashomontest.Node) error { return nil }, IgnoreLogs: []string{"panic: quota"},
		Dial: func(context.Context, string) (rashomontest.Client, error) { return nil, context.Canceled },
	}
	if target, err := system.Target(); err != nil || len(target.IgnoreLogs) != 1 || !target.IgnoreLogs[0].MatchString("panic: quota exceeded") {
		t.Errorf("got %v, %v", target.IgnoreLogs, err)
	}
	system.IgnoreLogs = []string{"("}
	if _, err := system.Target(); err == nil || !strings.Contains(err.Error(), "invalid System.IgnoreLogs") {
		t.Errorf("got %v for an invalid pattern", err)
	}
}
