package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/sparse"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
)

var (
	// ErrNoDatabase is wrapped by the error of [Merge] for a source that has no results.
	ErrNoDatabase = errors.New("no " + campaign.File + " found")
	// ErrDifferentCampaigns is wrapped by the error of [Merge] for shards of several campaigns.
	// They have been merged, but there is no single result.
	ErrDifferentCampaigns = errors.New("the shards belong to different campaigns")
)

// MergeOptions configure [Merge]. The zero value is valid.
type MergeOptions struct {
	// Dir is the directory to merge into. The default is DefaultDir.
	Dir string
	// Progress, if not nil, receives warnings.
	Progress io.Writer
}

// Merge copies the trials and saved runs of a campaign's shards into one directory and writes the
// combined report. It keeps existing results, so it is safe to repeat.
//
// A source is a shard's Options.Dir, the parent of several, or https://HOST/BUCKET/ID.
func Merge(ctx context.Context, sources []string, options MergeOptions) (*Result, error) {
	if len(sources) == 0 {
		return nil, errors.New("there are no shards to merge")
	}
	if slices.ContainsFunc(sources, isAddress) {
		downloads, err := os.MkdirTemp("", "rashomon-merge-")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(downloads)
		if sources, err = localize(ctx, sources, downloads); err != nil {
			return nil, err
		}
	}
	shards, err := findShards(sources)
	if err != nil {
		return nil, err
	}
	database, err := campaign.Create(cmp.Or(options.Dir, DefaultDir))
	if err != nil {
		return nil, err
	}
	defer database.Close()
	merged, err := mergeShards(database, shards)
	if err != nil {
		return nil, err
	}
	return summarize(database, merged, false, cmp.Or(options.Progress, io.Discard))
}

// localize returns the sources with each bucket address replaced by its download in dir.
func localize(ctx context.Context, sources []string, dir string) ([]string, error) {
	local := slices.Clone(sources)
	for i, source := range sources {
		if isAddress(source) {
			local[i] = filepath.Join(dir, strconv.Itoa(i))
			if err := downloadShards(ctx, source, local[i]); err != nil {
				return nil, err
			}
		}
	}
	return local, nil
}

// findShards returns those of the parents and their subdirectories that contain a database.
func findShards(parents []string) (dirs []string, err error) {
	for _, parent := range parents {
		own, _ := fs.Glob(os.DirFS(parent), campaign.File) // fails only for an invalid pattern
		nested, _ := fs.Glob(os.DirFS(parent), "*/"+campaign.File)
		if len(own)+len(nested) == 0 {
			return nil, fmt.Errorf("%w in %s or its subdirectories", ErrNoDatabase, parent)
		}
		for _, file := range append(own, nested...) {
			dirs = append(dirs, filepath.Join(parent, filepath.Dir(file)))
		}
	}
	return dirs, nil
}

// mergeShards copies all shards and returns the campaign to which they belong.
func mergeShards(to *campaign.Database, dirs []string) (campaign.Campaign, error) {
	var all []campaign.Campaign
	for _, dir := range dirs {
		campaigns, err := mergeShard(to, dir)
		if err != nil {
			return campaign.Campaign{}, fmt.Errorf("cannot merge %s: %w", dir, err)
		}
		all = append(all, campaigns...)
	}
	if len(all) == 0 {
		return campaign.Campaign{}, fmt.Errorf("no campaign has started in %s", strings.Join(dirs, ", "))
	}
	for _, other := range all[1:] {
		if other.ID != all[0].ID {
			return campaign.Campaign{}, fmt.Errorf("%w, %s and %s; all were merged into %s", ErrDifferentCampaigns, all[0].ID, other.ID, to.Dir)
		}
	}
	return all[0], nil
}

// mergeShard copies one shard and returns its campaigns. A shard that was killed early has none.
// Another machine wrote the shard, so its paths are checked before they are used.
func mergeShard(to *campaign.Database, dir string) ([]campaign.Campaign, error) {
	from, err := campaign.Open(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer from.Close()
	campaigns, err := from.Campaigns("")
	if err != nil {
		return nil, err
	}
	runs, err := from.Runs(campaign.Filter{})
	if err != nil {
		return nil, err
	}
	for _, c := range campaigns {
		if !isDirName(c.ID) {
			return nil, fmt.Errorf("the campaign id %q is not a valid directory name", c.ID)
		}
		if err := to.Save(c); err != nil {
			return nil, err
		}
		if err := codecoverage.Campaign(filepath.Join(to.Dir, c.ID)).CopyFrom(codecoverage.Campaign(filepath.Join(dir, c.ID))); err != nil {
			return nil, err
		}
	}
	for _, run := range runs {
		for _, saved := range []string{run.Dir, run.Smaller} {
			if saved == "" {
				continue
			}
			if name := filepath.Base(saved); !isDirName(run.Campaign) || !isDirName(name) || saved != filepath.Join(run.Campaign, name) {
				return nil, fmt.Errorf("the run directory %q is outside its campaign's directory %q", saved, run.Campaign)
			}
			if err := copyRun(filepath.Join(to.Dir, saved), filepath.Join(dir, saved)); err != nil {
				return nil, err
			}
		}
	}
	return campaigns, to.Record(runs...)
}

// copyRun copies a run directory atomically. It keeps an existing copy that has a result, and
// replaces one that has none, because that trial may have been run again since.
func copyRun(to, from string) error {
	if _, err := os.Stat(filepath.Join(to, history.ResultFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := cmp.Or(fileversion.CheckDir(from), fileversion.CheckDir(to)); err != nil {
		return err
	}
	partial := to + ".part"
	if err := os.RemoveAll(partial); err != nil {
		return err
	}
	if err := sparse.CopyDir(partial, from); err != nil {
		return err
	}
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return os.Rename(partial, to)
}
