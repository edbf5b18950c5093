package runner

import (
	"errors"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
)

// CodeCoverage says how much of a target's code ran in any trial of a campaign. Generated files do not count.
type CodeCoverage struct {
	Target     string `json:"target"`
	Statements int    `json:"statements"`
	Reached    int    `json:"reached"`
	// Summary gives the shares that were reached, and whether they are still growing.
	Summary string `json:"summary"`
	// Profile is the path of a file for go tool cover, if one was written.
	Profile string `json:"profile,omitempty"`
}

// coverageInterval is how much of its coverage a campaign may lose if it is killed.
const coverageInterval = 30 * time.Second

// A shardCoverage merges the coverage of one shard's trials by target.
type shardCoverage struct {
	campaign codecoverage.Campaign
	shard    int
	tallies  map[string]*codecoverage.Tally
	saved    time.Time
}

func (c *shardCoverage) add(target, runDir string) (err error) {
	if c.tallies[target] == nil {
		tally, err := c.campaign.Load(target, c.shard)
		if err != nil {
			return err
		}
		c.tallies[target] = tally
	}
	c.tallies[target].AddTrial(filepath.Join(runDir, history.LogsDir))
	if time.Since(c.saved) >= coverageInterval {
		err = c.save()
	}
	return err
}

func (c *shardCoverage) save() (err error) {
	c.saved = time.Now()
	for _, tally := range c.tallies {
		if tally.Trials > 0 {
			err = errors.Join(err, c.campaign.Save(tally, c.shard))
		}
	}
	return err
}
