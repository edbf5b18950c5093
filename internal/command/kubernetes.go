package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/campaign/kubernetes"
	"github.com/rashomon-io/rashomon/internal/campaign/runner"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// deletes is how long a job may take to be deleted, once the command has been interrupted.
const deletes = 30 * time.Second

// kubernetesFlags have a cluster carry out a campaign.
type kubernetesFlags struct {
	asked, dryRun, delete bool
	job                   kubernetes.Job
}

func (k *kubernetesFlags) register(command *cobra.Command) {
	flags := command.Flags()
	flags.BoolVar(&k.asked, "kubernetes", false, "run the campaign as an Indexed Job in kubectl's current cluster; the other flags in this group require it")
	flags.BoolVar(&k.dryRun, "dry-run", false, "print the manifests instead of applying them")
	flags.BoolVar(&k.delete, "delete", false, "delete the job on Ctrl-C instead of leaving it running")
	flags.StringVar(&k.job.Image, "image", "", "container `image` whose entry point is this program")
	flags.StringVar(&k.job.Claim, "pvc", "", "`name` of the PersistentVolumeClaim for the results")
	flags.StringVar(&k.job.Secret, "secret", "", "`name` of the Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, for --bucket")
	flags.IntVar(&k.job.Shards, "shards", 10, "number of pods to divide the trials among")
	flags.IntVar(&k.job.Parallel, "pods", 0, "number of pods that run at the same time (default: all)")
	flags.StringVar(&k.job.CPU, "cpu", "1", "CPU request of each pod, as a Kubernetes `quantity`")
	flags.StringVar(&k.job.Memory, "memory", "2Gi", "memory request and limit of each pod, as a Kubernetes `quantity`")
	group(flags, jobFlags, "kubernetes", "dry-run", "delete", "image", "pvc", "secret", "shards", "pods", "cpu", "memory")
}

// onKubernetes has a cluster carry out the campaign that the flags ask for.
func (f *campaignFlags) onKubernetes(command *cobra.Command) error {
	f.options.ID = cmp.Or(f.options.ID, runner.NewID(f.options.Name, time.Now()))
	f.options.Seed = cmp.Or(f.options.Seed, spec.RandomSeed())
	k := &f.kubernetes
	if k.job.Shards < 1 || k.job.Shards > runner.MaxShards {
		return badFlag("shards", k.job.Shards, "must be between 1 and %d", runner.MaxShards)
	}
	k.job.Parallel = cmp.Or(k.job.Parallel, k.job.Shards)
	k.job.Name, k.job.Usage, k.job.Bucket, k.job.Arguments = f.options.ID, exitUsage, f.options.Bucket, f.shardArguments(command)
	if err := k.job.Validate(); err != nil {
		return fmt.Errorf("--kubernetes: %w; see --id, --image, --pvc, --bucket, --secret, --cpu and --memory", err)
	}
	if k.dryRun {
		var manifests strings.Builder
		err := k.job.Print(io.MultiWriter(command.OutOrStdout(), &manifests))
		outputOf(command).document = jobDocument{Job: k.job.Name, Manifests: manifests.String()}
		return err
	}
	cluster, err := kubernetes.Connect()
	if err == nil {
		err = cluster.Start(command.Context(), k.job)
	}
	if err != nil {
		return failureError{fmt.Errorf("cannot start the job %s: %w", k.job.Name, err)}
	}
	return f.follow(command, cluster)
}

// shardArguments are those of each pod.
func (f *campaignFlags) shardArguments(command *cobra.Command) []string {
	arguments := slices.Concat([]string{"campaign"}, f.combinations(command), f.shared(command))
	for _, word := range slices.Sorted(maps.Keys(f.options.Weights)) {
		arguments = append(arguments, fmt.Sprintf("--weight=%s=%v", word, f.options.Weights[word]))
	}
	for _, name := range []string{"hunt", "seeds", "for", "parallel", "shrink", "bucket"} {
		if flag := command.Flags().Lookup(name); flag.Changed {
			arguments = append(arguments, "--"+name+"="+flag.Value.String())
		}
	}
	return append(arguments, "--name="+f.options.Name, "--id="+f.options.ID, fmt.Sprintf("--seed=%d", f.options.Seed),
		fmt.Sprintf("--shard=%s/%d", kubernetes.Index, f.kubernetes.job.Shards), "--dir="+path.Join(kubernetes.Results, f.options.ID, kubernetes.Index))
}

// follow tells how far the job is, until it is done or the command is interrupted.
func (f *campaignFlags) follow(command *cobra.Command, cluster *kubernetes.Cluster) error {
	name, before := f.kubernetes.job.Name, ""
	oneline.Fprintf(command.ErrOrStderr(), "job %s in namespace %s\n", name, cluster.Namespace)
	err := cluster.Follow(command.Context(), name, func(job kubernetes.Status) {
		now := fmt.Sprintf("%d of %d shards done, %d running", job.Done, f.kubernetes.job.Shards, job.Running)
		if now != before {
			fmt.Fprintln(command.ErrOrStderr(), now)
		}
		before = now
	})
	document, result := &jobDocument{Job: name, Namespace: cluster.Namespace}, outputOf(command)
	switch {
	case errors.Is(err, context.Canceled) && f.kubernetes.delete:
		ctx, cancel := context.WithTimeout(context.WithoutCancel(command.Context()), deletes)
		defer cancel()
		if err := cluster.Delete(ctx, name); err != nil {
			return failureError{fmt.Errorf("cannot delete the job %s: %w", name, err)}
		}
		result.document = document
		result.reason = "interrupted; the job was deleted, and its results so far are in " + cmp.Or(f.options.Bucket, "the PersistentVolumeClaim "+f.kubernetes.job.Claim)
		return ErrUndecided
	case errors.Is(err, context.Canceled):
		result.document = document
		result.reason = fmt.Sprintf(`interrupted, but the job is still running; follow it again with --id %s --seed %d, or stop it with "kubectl delete job %s"`, name, f.options.Seed, name)
		return ErrUndecided
	case err != nil:
		return failureError{err}
	}
	where, which := fmt.Sprintf("where the PersistentVolumeClaim %s is mounted", f.kubernetes.job.Claim), name
	if f.options.Bucket != "" {
		where, which = "with the bucket's credentials", strings.TrimSuffix(f.options.Bucket, "/")+"/"+name
	}
	document.Finished, document.MergeCommand = true, f.of.Name+" campaign merge "+which
	result.document = document
	oneline.Fprintf(command.OutOrStdout(), "All shards have recorded their trials. For the verdict, run this %s:\n    %s\n", where, document.MergeCommand)
	return nil
}
