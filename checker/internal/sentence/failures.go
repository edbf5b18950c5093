package sentence

import "github.com/rashomon-io/rashomon/harness/history"

// Failures are the failed operations of one run, by key. The sentences of a run share them, so that its history is searched
// at most once. The zero value is ready for use.
type Failures struct {
	byKey map[string][]*history.Operation
}

func (f *Failures) of(run *history.Run, key string) []*history.Operation {
	if f.byKey == nil {
		f.byKey = map[string][]*history.Operation{}
		for i := range run.History.Operations {
			if o := &run.History.Operations[i]; o.Outcome == history.Fail {
				f.byKey[o.Key] = append(f.byKey[o.Key], o)
			}
		}
	}
	return f.byKey[key]
}
