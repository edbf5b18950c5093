package policy

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/keyword"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// Respell returns the claim of one workload with its keywords in their usual spelling, in which runs store them and
// results name them. Own are the workload's anomalies. What is invalid stays as it is, for [Validate] to report.
func Respell(claim history.Claim, own []anomaly.Name) history.Claim {
	known := slices.Concat(anomaly.All, own)
	usualAnomaly := func(text string) string {
		name, _ := FindAnomaly(text, known)
		return string(name)
	}
	claim.Expect = respellEach(claim.Expect, usualAnomaly)
	claim.Allow = respellEach(claim.Allow, usualAnomaly)
	claim.Forbid = respellEach(claim.Forbid, usualAnomaly)
	claim.Guarantees = respellEach(claim.Guarantees, guarantee.Usual)
	claim.Available = usualAvailability(claim.Available)
	claim.Survives = usualSurvival(claim.Survives)
	return claim
}

// respellEach keeps a nil list nil.
func respellEach(texts []string, usual func(string) string) []string {
	texts = slices.Clone(texts)
	for i, text := range texts {
		texts[i] = usual(text)
	}
	return texts
}

func usualAvailability(a history.Availability) history.Availability {
	return keyword.Usual(a, "", history.WithMajority, history.WithPartialPartitions, history.OnEveryNode)
}

func usualSurvival(s history.Survival) history.Survival {
	return keyword.Usual(s, "", history.SurvivesNothing, history.SurvivesKill, history.SurvivesPowerLossOnExt4, history.SurvivesPowerLoss)
}

var withoutElle = strings.NewReplacer("single item", "single", "nonadjacent item", "nonadjacent", ":", "")

// FindAnomaly returns the known anomaly that a text names, in any letter case or as Elle does in :lost-update. If there is
// none, it returns the text and false.
func FindAnomaly(text string, known []anomaly.Name) (anomaly.Name, bool) {
	if slices.Contains(known, anomaly.Name(text)) {
		return anomaly.Name(text), true
	}
	plain := withoutElle.Replace(keyword.Plain(text))
	for _, name := range known {
		if withoutElle.Replace(keyword.Plain(string(name))) == plain {
			return name, true
		}
	}
	return anomaly.Name(text), false
}

// anomaliesOf returns the anomalies in a list of a claim that may not have been respelled. A text in another case than a
// built-in name stays beside that, because it may be a workload's own.
func anomaliesOf(texts []string) (names []anomaly.Name) {
	for _, text := range texts {
		names = append(names, anomaly.Name(text))
		i := slices.IndexFunc(anomaly.All, func(name anomaly.Name) bool { return strings.EqualFold(string(name), text) })
		if i >= 0 && string(anomaly.All[i]) != text {
			names = append(names, anomaly.All[i])
		}
	}
	return names
}
