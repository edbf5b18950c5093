package codecoverage

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// campaignDir is the subdirectory of a campaign's directory that has its coverage. It contains a [Tally] for each
// target and shard, and a file for go tool cover for each target.
const campaignDir = "coverage"

// A Campaign is the directory of a campaign.
type Campaign string

// path returns the path of a target's file. A target may be any text, so the name has its hash.
func (c Campaign) path(target, suffix string) string {
	return filepath.Join(string(c), campaignDir, fmt.Sprintf("%.4x%s", sha256.Sum256([]byte(target)), suffix))
}

func (c Campaign) tallyPath(target string, shard int) string {
	return c.path(target, fmt.Sprintf("-%d.json", shard))
}

// Load returns the tally that a shard has saved, or an empty one.
func (c Campaign) Load(target string, shard int) (*Tally, error) {
	t, err := readTally(c.tallyPath(target, shard))
	if errors.Is(err, fs.ErrNotExist) {
		return &Tally{Target: target}, nil
	}
	return t, err
}

// Save replaces a shard's tally.
func (c Campaign) Save(t *Tally, shard int) error { return t.save(c.tallyPath(t.Target, shard)) }

func readTally(path string) (*Tally, error) {
	t := new(Tally)
	if err := fileversion.Read(path, fileversion.Coverage, t); err != nil {
		return nil, fmt.Errorf("read the coverage: %w", err)
	}
	t.assumeTrials(t.Trials) // earlier releases did not count them
	return t, nil
}

func (t *Tally) save(path string) error {
	t.Version = fileversion.Coverage
	text, err := json.Marshal(t)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	return textfile.Replace(path, append(text, '\n'), 0o666)
}

// eachTally calls visit with each saved tally and the name of its file.
func (c Campaign) eachTally(visit func(name string, t *Tally) error) error {
	dir := filepath.Join(string(c), campaignDir)
	names, _ := fs.Glob(os.DirFS(dir), "*.json") // fails only for an invalid pattern
	for _, name := range names {
		t, err := readTally(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		if err := visit(name, t); err != nil {
			return err
		}
	}
	return nil
}

// CopyFrom copies the tallies in a shard's directory, except those of which c has a later state.
func (c Campaign) CopyFrom(shard Campaign) error {
	return shard.eachTally(func(name string, t *Tally) error {
		path := filepath.Join(string(c), campaignDir, name)
		switch own, err := readTally(path); {
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return err
		case err == nil && own.Trials >= t.Trials:
			return nil
		}
		return t.save(path)
	})
}

// Reports merges the shards' tallies of each target, and writes the files for go tool cover.
func (c Campaign) Reports() (reports []Report, err error) {
	merged := map[string]*Tally{}
	err = c.eachTally(func(_ string, t *Tally) error {
		all := cmp.Or(merged[t.Target], &Tally{Target: t.Target})
		// Shards run side by side, so their nth trials count as one when the growth is assessed.
		all.merge(t.Profile, func(first uint32) uint32 { return first })
		all.Trials, merged[t.Target] = max(all.Trials, t.Trials), all
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, target := range slices.Sorted(maps.Keys(merged)) {
		reports = append(reports, merged[target].Report(c.path(target, ".out")))
	}
	return reports, nil
}
