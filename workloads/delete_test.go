package workloads_test

import (
	"context"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

type deleter struct {
	scripted
	deleted *string
}

func (d deleter) Delete(_ context.Context, key string) error {
	*d.deleted = key
	return nil
}

func TestRegisterDeletesOnlyWhenAsked(t *testing.T) {
	for _, percent := range []int{0, 20} {
		generator, deletes := generatorOf(workloads.Register{DeletePercent: percent}, 0), 0
		for range 1000 {
			if o, _ := generator.Next(&harness.Turn{}); o.Kind == history.Delete {
				deletes++
			}
		}
		if deletes < 8*percent || deletes > 12*percent {
			t.Errorf("DeletePercent %d: %d deletes in 1000 operations", percent, deletes)
		}
	}
}

func TestDeletesNeedADeleter(t *testing.T) {
	workload := workloads.Register{DeletePercent: 10}
	if _, err := workload.Bind(scripted{}); err == nil || !strings.Contains(err.Error(), "RegisterDeleter") {
		t.Errorf("a client without Delete: %v", err)
	}
	var deleted string
	invoke, err := workload.Bind(deleter{deleted: &deleted})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := invoke(t.Context(), history.Operation{Kind: history.Delete, Key: "k"}); err != nil || deleted != "k" {
		t.Errorf("deleted %q: %v", deleted, err)
	}
}
