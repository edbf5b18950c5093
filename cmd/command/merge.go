package command

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness/campaign"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fileversion"
)

func (c Command) mergeCommand() *cobra.Command {
	var dir, metrics string
	command := &cobra.Command{
		Use:   "merge DIR|ADDRESS…",
		Short: "Combine the results of a campaign's shards",
		Long: `Copies the recorded trials and saved runs of a campaign from each DIR, or from its
subdirectories, and prints the combined verdict. Existing results are kept, so it is
safe to merge again. The exit codes are the same as for run.

ADDRESS is a bucket URL followed by the campaign's id: https://HOST/BUCKET/ID.
Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.`,
		Example: c.example("  NAME campaign merge results/release-7\n  NAME campaign merge https://s3.example.com/results/release-7"),
		Args:    operands(1, math.MaxInt, "the shards' directories, their parent directory, or a bucket address"),
		RunE: func(command *cobra.Command, args []string) error {
			if slices.ContainsFunc(args, isAddress) {
				fetched, err := os.MkdirTemp("", "rashomon-merge-")
				if err != nil {
					return failureError{err}
				}
				defer os.RemoveAll(fetched)
				if args, err = fetch(command.Context(), args, fetched); err != nil {
					return failureError{err}
				}
			}
			shards, err := findShards(args)
			if err != nil {
				return err
			}
			database, err := campaign.Create(dir)
			if err != nil {
				return failureError{err}
			}
			defer database.Close()
			var merged []campaign.Campaign
			for _, shard := range shards {
				all, err := merge(database, shard)
				if err != nil {
					return failureError{fmt.Errorf("cannot merge %s: %w", shard, err)}
				}
				merged = append(merged, all...)
			}
			if len(merged) == 0 {
				return failureError{fmt.Errorf("no campaign has started in %s", strings.Join(shards, ", "))}
			}
			for _, other := range merged[1:] {
				if other.ID != merged[0].ID {
					return fmt.Errorf(`the shards belong to different campaigns, %s and %s; all were merged into %s, and "%s runs --campaign ID" lists the trials of each`, merged[0].ID, other.ID, dir, c.Name)
				}
			}
			return concludeCampaign(command, database, merged[0], metrics)
		},
	}
	flags := command.Flags()
	flags.StringVar(&dir, "dir", "runs", "`directory` to merge into")
	flags.StringVar(&metrics, "metrics", "", "also write metrics to this `file` in OpenMetrics format")
	group(flags, outputFlags, "dir", "metrics")
	printsVerdict(command, "the summary")
	return command
}

// findShards returns the directories that have a database: these, or those in them.
func findShards(parents []string) (dirs []string, err error) {
	for _, parent := range parents {
		found, _ := fs.Glob(os.DirFS(parent), campaign.File)
		inside, _ := fs.Glob(os.DirFS(parent), "*/"+campaign.File)
		if found = append(found, inside...); len(found) == 0 {
			return nil, fmt.Errorf("no %s found in %s or its subdirectories", campaign.File, parent)
		}
		for _, file := range found {
			dirs = append(dirs, filepath.Join(parent, filepath.Dir(file)))
		}
	}
	return dirs, nil
}

// merge copies what a shard has found, and returns its campaigns: none if it was killed before it had begun.
func merge(to *campaign.Database, dir string) ([]campaign.Campaign, error) {
	from, err := campaign.Open(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer from.Close()
	all, err := from.Campaigns("")
	if err != nil {
		return nil, err
	}
	runs, err := from.Runs(campaign.Filter{})
	if err != nil {
		return nil, err
	}
	for _, c := range all { // another machine has written them
		if !namesDirectory(c.ID) {
			return nil, fmt.Errorf("the campaign id %q is not a valid directory name", c.ID)
		}
		if err := to.Save(c); err != nil {
			return nil, err
		}
	}
	for _, run := range runs {
		for _, kept := range []string{run.Dir, run.Smaller} {
			if kept == "" {
				continue
			}
			if name := filepath.Base(kept); !namesDirectory(run.Campaign) || !namesDirectory(name) || kept != filepath.Join(run.Campaign, name) {
				return nil, fmt.Errorf("the run directory %q is outside its campaign's directory %q", kept, run.Campaign)
			}
			if err := copyRun(filepath.Join(to.Dir, kept), filepath.Join(dir, kept)); err != nil {
				return nil, err
			}
		}
	}
	return all, to.Record(runs...)
}

// copyRun copies a run directory, whole or not at all. One that has a result stays; else the trial may
// have been carried out again since.
func copyRun(to, from string) error {
	if _, err := os.Stat(filepath.Join(to, history.ResultFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := cmp.Or(fileversion.CheckDir(from), fileversion.CheckDir(to)); err != nil {
		return err
	}
	part := to + ".part"
	if err := os.RemoveAll(part); err != nil {
		return err
	}
	if err := os.CopyFS(part, os.DirFS(from)); err != nil {
		return err
	}
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return os.Rename(part, to)
}
