package runner

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/rashomon-io/rashomon/internal/campaign/bucket"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
)

// Timeouts for uploading a shard's results.
const (
	uploadTimeout            = time.Hour
	interruptedUploadTimeout = 25 * time.Second // Kubernetes gives a pod 30 seconds to exit
)

// lastKeys remembers the credentials, because reading them removes them from the environment.
var lastKeys struct {
	sync.Mutex
	keys *credentials.Credentials
}

// bucketKeys returns the credentials in the environment, or else those that were last there.
func bucketKeys() (*credentials.Credentials, error) {
	lastKeys.Lock()
	defer lastKeys.Unlock()
	if keys, err := bucket.Credentials(); err == nil {
		lastKeys.keys = keys
	} else if lastKeys.keys == nil {
		return nil, err
	}
	return lastKeys.keys, nil
}

// A remoteShard is a shard whose directory is kept in a bucket.
type remoteShard struct {
	bucket *bucket.Bucket
	name   string // in the bucket
	dir    string // the local copy, which holds nothing else
}

func openRemoteShard(o Options) (*remoteShard, error) {
	keys, err := bucketKeys()
	if err != nil {
		return nil, fmt.Errorf("--bucket: %w", err)
	}
	address := strings.TrimSuffix(o.Bucket, "/") + "/" + o.ID
	store, err := bucket.Open(address, keys)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", address, err)
	}
	name := strconv.Itoa(o.Shard.Index)
	return &remoteShard{bucket: store, name: name, dir: filepath.Join(o.Dir, o.ID+"-"+name)}, nil
}

// download fetches the shard's earlier results, unless there are local ones. It fails if the bucket is missing, because the
// upload would then lose all that the shard has run.
func (s *remoteShard) download(ctx context.Context) error {
	if _, absent := os.Stat(filepath.Join(s.dir, campaign.File)); errors.Is(absent, fs.ErrNotExist) {
		if found, err := s.bucket.Get(ctx, s.name, s.dir); found || err != nil {
			return err
		}
	}
	if _, err := s.bucket.Names(ctx); errors.Is(err, fs.ErrNotExist) { // Other errors may be over by the upload.
		return err
	}
	return nil
}

// upload stores the shard's directory, even if ctx has ended.
func (s *remoteShard) upload(ctx context.Context) error {
	timeout := uploadTimeout
	if ctx.Err() != nil {
		timeout = interruptedUploadTimeout
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	return s.bucket.Put(ctx, s.name, s.dir)
}

func isAddress(source string) bool { return strings.Contains(source, "://") }

// downloadShards copies each shard at the address into a subdirectory of dir.
func downloadShards(ctx context.Context, address, dir string) error {
	keys, err := bucketKeys()
	if err != nil {
		return err
	}
	store, err := bucket.Open(address, keys)
	if err != nil {
		return err
	}
	names, err := store.Names(ctx)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		return fmt.Errorf("%s has no shards; the address must have the form https://HOST/BUCKET/ID", address)
	}
	for _, name := range names {
		if !isDirName(name) {
			return fmt.Errorf("%s: %q is not a valid shard name", address, name)
		}
		if _, err := store.Get(ctx, name, filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}
