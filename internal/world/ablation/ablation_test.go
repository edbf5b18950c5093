package ablation

import "testing"

func TestUnknownMechanismIsRefused(t *testing.T) {
	defer func(old []string) { off = old }(off)
	if off = []string{"", "sites"}; Check() != nil || !Sites.Off() || Aging.Off() {
		t.Errorf("%q: got %v", off, Check())
	}
	if off = []string{"sites", "ageing"}; Check() == nil {
		t.Errorf("%q: no error", off)
	}
}
