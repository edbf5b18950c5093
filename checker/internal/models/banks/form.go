package banks

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Forms are what Porcupine may be asked about a witness: whether each read can be of any moment,
// whether one account alone is in order, and whether all are.
func Forms(rules Rules, witness []history.Operation) []model.Form {
	b, err := newBank("", rules, model.Pointers(witness))
	if err != nil {
		return nil
	}
	var forms []model.Form
	for _, s := range b.wrong {
		forms = append(forms, model.FormOf[bool]([]*snapshot{{s, b.total}}, func(s *snapshot) (*history.Operation, string) { return s.Operation, model.Words(s.Operation) }))
	}
	if b.accounts == nil || len(b.wrong) > 0 {
		return forms
	}
	reads := xslices.Count(b.steps, func(s *step) bool { return s.Kind == history.ReadAll })
	for account := range b.accounts {
		var alone []*movement
		for _, s := range b.steps {
			if s.Kind == history.ReadAll || slices.Contains(s.Input.Ints()[:2], int64(account)) {
				alone = append(alone, &movement{s, account, reads > 1})
			}
		}
		forms = append(forms, model.FormOf[balance](alone, (*movement).told))
	}
	if rules.Accounts <= len(balances{}) {
		forms = append(forms, model.FormOf[balances](b.steps, func(s *step) (*history.Operation, string) { return s.Operation, model.Words(s.Operation) }))
	}
	return forms
}

// A balance is by how much that of one account has changed since the beginning.
type balance struct {
	change int64
	told   bool // by a read
}

func (b balance) String() string { return fmt.Sprintf("%+d", b.change) }

// A movement is a step as one account sees it.
type movement struct {
	*step
	account int
	// anchored: of two reads, the witness has only the transfers between them.
	anchored bool
}

func (m *movement) told() (*history.Operation, string) {
	if m.Kind == history.ReadAll {
		return m.Operation, fmt.Sprintf("account %d → %d", m.account, m.Output.At(m.account))
	}
	return m.Operation, model.Words(m.Operation)
}

// Apply implements court.Transition.
func (m *movement) Apply(held balance) (balance, bool) {
	if m.Kind == history.ReadAll {
		seen := balance{m.Output.At(m.account) - m.rules.Balances[m.account], true}
		return seen, m.anchored && !held.told || held.change == seen.change
	}
	if m.moves() {
		for i, sign := range []int64{-1, 1} {
			if m.Input.At(i) == int64(m.account) {
				held.change += sign * m.Input.At(2)
			}
		}
	}
	return held, true
}
