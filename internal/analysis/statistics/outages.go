package statistics

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	served "github.com/rashomon-io/rashomon/internal/analysis/service"
)

// An Outage is a time in which some requests were not served.
type Outage struct {
	From   time.Duration `json:"from_ns"`
	Length time.Duration `json:"length_ns"`
	// What is a clause such as "no node served updates". It is empty if outages were not measured.
	What string `json:"what"`
}

// measureOutages sets the figures that need the times of faults. A bare history has none.
func (s *Statistics) measureOutages(run *history.Run) {
	s.Recovery = -1
	if len(run.Events) == 0 || run.History.Untimed {
		return
	}
	record, lags := served.Of(run), served.LagsOf(run)
	if record.Load().Length() > 0 {
		s.Outage.What = "no outage was seen"
	}
	if outages := record.Outages(record.Nodes(), record.Load()); len(outages) > 0 {
		longest := outages[0]
		s.Outage = Outage{longest.From, longest.Length(), longest.String()}
		if longest.Excuse != "" {
			s.Outage.What += ", but " + longest.Excuse
		}
	}
	s.Unmeasured = record.Unmeasured(record.Load())
	// The final restart may make the replicas apply their logs again.
	whole := served.Span{To: history.Never}
	for _, e := range run.Events {
		if e.Type == history.Restart && e.Took > 0 {
			whole.To = e.Time - e.Took
		}
	}
	for _, replica := range lags {
		if s.Lag == nil {
			s.Lag = map[string]time.Duration{}
		}
		s.Lag[replica.Node] = replica.Longest(whole).Lag
	}
	if healed := run.Healed(); healed != history.Never && !record.HasSilentNode(healed) {
		if recovered := record.Recovered(served.Span{To: healed}, served.Span{From: healed, To: whole.To}, lags); recovered != history.Never {
			s.Recovery = recovered - healed
		}
	}
}
