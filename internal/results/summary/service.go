package summary

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
)

// addService adds a row with the longest outage and the greatest lag.
func (s *Summary) addService(figures statistics.Statistics) {
	if figures.Outage.What == "" {
		return
	}
	text := Outage(figures)
	if lag := Lag(figures); lag != "" {
		text += "; greatest lag " + lag
	}
	s.Add("longest outage", text)
}

// Outage describes the longest outage of a run, as in "1.3 s from 4.0 s, when no node served updates".
func Outage(figures statistics.Statistics) string {
	text := "none"
	if o := figures.Outage; o.Length >= service.Noticeable {
		text = fmt.Sprintf("%.1f s from %.1f s, when %s", o.Length.Seconds(), o.From.Seconds(), o.What)
	}
	if figures.Unmeasured >= time.Second {
		text += fmt.Sprintf(" (%.1f s unmeasured)", figures.Unmeasured.Seconds())
	}
	return text
}

// Lag describes the greatest lag of any replica, as in "2.5 s (n2)". It is empty if none was noticeable.
func Lag(figures statistics.Statistics) (text string) {
	greatest := service.Noticeable - 1
	for _, node := range slices.Sorted(maps.Keys(figures.Lag)) {
		if lag := figures.Lag[node]; lag > greatest {
			greatest, text = lag, fmt.Sprintf("%.1f s (%s)", lag.Seconds(), node)
		}
	}
	return text
}
