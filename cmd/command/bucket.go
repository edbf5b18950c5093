package command

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness/campaign"
	"github.com/rashomon-io/rashomon/harness/campaign/bucket"
)

const (
	storeTime = time.Hour        // to put a shard's results into a bucket
	lastTime  = 25 * time.Second // the same once the command is interrupted; a pod is given 30
)

// inBucket has a shard go on with what its bucket has of it, and puts there what it has then. Without a
// bucket, it only carries it out.
func (f *campaignFlags) inBucket(command *cobra.Command, carryOut func() error) error {
	if f.bucket == "" {
		return carryOut()
	}
	keys, err := bucket.Credentials()
	if err != nil {
		return fmt.Errorf("--bucket: %w", err)
	}
	address := strings.TrimSuffix(f.bucket, "/") + "/" + f.id
	store, err := bucket.Open(address, keys)
	if err != nil {
		return fmt.Errorf("%s: %w", address, err)
	}
	name := fmt.Sprint(f.shard.Index)
	f.dir = filepath.Join(f.dir, f.id+"-"+name) // all of which is put there
	if _, err := os.Stat(filepath.Join(f.dir, campaign.File)); errors.Is(err, fs.ErrNotExist) {
		if _, err := store.Get(command.Context(), name, f.dir); err != nil {
			return failureError{err}
		}
	}
	err = carryOut()
	within := storeTime
	if command.Context().Err() != nil {
		within = lastTime
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(command.Context()), within)
	defer cancel()
	if problem := store.Put(ctx, name, f.dir); problem != nil {
		return failureError{errors.Join(problem, err)}
	}
	return err
}

func isAddress(operand string) bool { return strings.Contains(operand, "://") }

// fetch copies what shards have put into buckets into directories in dir. It returns the operands, with
// a directory in place of each address.
func fetch(ctx context.Context, operands []string, dir string) (dirs []string, err error) {
	keys, err := bucket.Credentials()
	if err != nil {
		return nil, err
	}
	for i, operand := range operands {
		if isAddress(operand) {
			store, err := bucket.Open(operand, keys)
			if err != nil {
				return nil, err
			}
			into := filepath.Join(dir, fmt.Sprint(i))
			if err := fetchShards(ctx, store, operand, into); err != nil {
				return nil, err
			}
			operand = into
		}
		dirs = append(dirs, operand)
	}
	return dirs, nil
}

func fetchShards(ctx context.Context, store *bucket.Bucket, address, dir string) error {
	names, err := store.Names(ctx)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		return fmt.Errorf("%s has no shards; the address must have the form https://HOST/BUCKET/ID", address)
	}
	for _, name := range names {
		if !namesDirectory(name) {
			return fmt.Errorf("%s: %q is not a valid shard name", address, name)
		}
		if _, err := store.Get(ctx, name, filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}
