package command

import (
	"errors"
	"fmt"
	"math"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/campaign/runner"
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
			result, err := runner.Merge(command.Context(), args, runner.MergeOptions{Dir: dir, Progress: command.ErrOrStderr()})
			switch {
			case errors.Is(err, runner.ErrNoDatabase):
				return err
			case errors.Is(err, runner.ErrDifferentCampaigns):
				return fmt.Errorf(`%w, and "%s runs --campaign ID" lists the trials of each`, err, c.Name)
			case err != nil:
				return failureError{err}
			}
			return concludeCampaign(command, result, metrics)
		},
	}
	flags := command.Flags()
	flags.StringVar(&dir, "dir", runner.DefaultDir, "`directory` to merge into")
	flags.StringVar(&metrics, "metrics", "", "also write metrics to this `file` in OpenMetrics format")
	group(flags, outputFlags, "dir", "metrics")
	printsVerdict(command, "the summary")
	return command
}
