package transactions

import (
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/model"
	"github.com/rashomon-io/rashomon/harness/history"
)

// lost finds writes that were acknowledged before the final phase began, and of which none of its
// reads shows anything. No level of isolation that lacks real time forbids that, for all these
// reads may be of the past; but after recovery it means that the writes have gone. A list has all
// that was ever appended to it. What a register had may have been overwritten, but not by what was
// acknowledged before it was written. The final phase begins as model.FinalBegins returns it.
func (h *observation) lost(final time.Duration) {
	if final < 0 || final == history.Never {
		return
	}
	shown := make([]bool, len(h.writes))
	last := map[int32]int32{}           // who read a key last
	newest := map[int32]time.Duration{} // when what a register has had been written, at the latest
	for _, r := range h.reads {
		if h.operations[r.transaction].Invoke < final {
			continue
		}
		last[r.key] = r.transaction
		switch {
		case !h.objects[r.key].register || r.place == 0:
		case r.place == none:
			newest[r.key] = history.Never
		default:
			newest[r.key] = max(newest[r.key], model.Returns(h.operations[h.writes[r.place-1].transaction]))
		}
		elements(r.text, func(value int64) {
			if id, known := h.writeOf(element{r.key, value}); known {
				shown[id] = true
			}
		})
	}
	for id, w := range h.writes {
		reader, looked := last[w.key]
		o := h.operations[w.transaction]
		replaced := newest[w.key] > 0 && newest[w.key] >= o.Invoke || h.objects[w.key].register && w.next != none
		if !looked || shown[id] || replaced || o.Outcome != history.OK || o.Complete >= final {
			continue
		}
		h.find(finding{name: anomaly.LostCommit, told: []int32{reader, w.transaction}, keys: []int32{w.key}, scope: realTimes, text: func(n *narrator) string {
			return fmt.Sprintf("%s did not see the %d that %s wrote to %s, and no other final read did: the write is lost",
				n.who(reader), w.value, n.who(w.transaction), name(h.objects[w.key].name))
		}})
	}
}
