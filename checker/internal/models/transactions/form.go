package transactions

import (
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Forms are what Porcupine may be asked about a witness: whether it is strictly serializable. None
// is that no order explains.
func Forms(witness []history.Operation) []model.Form {
	return []model.Form{model.FormOf[situation](retell(witness, realTimes), func(r *retold) (*history.Operation, string) {
		return r.Operation, model.Words(r.Operation)
	})}
}

// String is what the keys hold.
func (s situation) String() string { return s.contents }
