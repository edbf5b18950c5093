// Package bucket keeps directories in a bucket of an S3-compatible store: those in which the shards of
// a campaign have left what they found.
package bucket

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
	"github.com/rashomon-io/rashomon/internal/base/sparse"
)

const (
	suffix   = ".tar.gz"
	partSize = 16 << 20 // held in memory; 10,000 of them are the most that an object can have
)

// secret are the variables of the environment that have the credentials, as all tools for S3 read them.
var secret = []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}

// A Bucket is where directories are kept, each as one object.
type Bucket struct {
	client       *minio.Client
	name, prefix string
}

// parse splits an address. Its error does not repeat that, as it may have credentials.
func parse(address string) (server *url.URL, name, prefix string, err error) {
	server, err = url.Parse(address)
	if err == nil {
		name, prefix, _ = strings.Cut(strings.Trim(server.Path, "/"), "/")
	}
	if err != nil || server.Scheme != "https" && server.Scheme != "http" || server.Host == "" || name == "" || strings.ContainsAny(address, "@?#") {
		return nil, "", "", errors.New("invalid bucket URL: want https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, with no credentials and no @, ? or #")
	}
	return server, name, prefix, nil
}

// Check says what is wrong with an address, without repeating it.
func Check(address string) error {
	_, _, _, err := parse(address)
	return err
}

// Credentials takes them out of the environment, so that no program that is started later, such as a
// node, can write them into its log.
func Credentials() (*credentials.Credentials, error) {
	var keys []string
	for _, variable := range secret {
		keys = append(keys, os.Getenv(variable))
		if err := os.Unsetenv(variable); err != nil {
			return nil, err
		}
	}
	if keys[0] == "" || keys[1] == "" {
		return nil, fmt.Errorf("no credentials for the bucket; set %s and %s", secret[0], secret[1])
	}
	return credentials.NewStaticV4(keys[0], keys[1], keys[2]), nil
}

// Open returns the bucket at https://HOST[:PORT]/BUCKET[/PREFIX].
func Open(address string, keys *credentials.Credentials) (*Bucket, error) {
	server, name, prefix, err := parse(address)
	if err != nil {
		return nil, err
	}
	client, err := minio.New(server.Host, &minio.Options{Creds: keys, Secure: server.Scheme == "https", Region: regionOf(server)})
	return &Bucket{client, name, prefix}, err
}

var awsRegion = lazy.Regexp(`^[a-z]+(-[a-z]+)+-[0-9]+$`)

// regionOf prefers the region that an AWS host names, because the client would replace the host by that of any other.
func regionOf(server *url.URL) string {
	if named := s3utils.GetRegionFromURL(url.URL{Host: strings.ToLower(server.Hostname())}); awsRegion().MatchString(named) {
		return named
	}
	return cmp.Or(os.Getenv("AWS_REGION"), "us-east-1")
}

// A missingError says that the server has no bucket of that name.
type missingError string

func (missingError) Is(target error) bool { return target == fs.ErrNotExist }

func (name missingError) Error() string {
	return fmt.Sprintf("the bucket %s does not exist; create it, or correct its address", string(name))
}

func isMissingBucket(err error) bool { return minio.ToErrorResponse(err).Code == "NoSuchBucket" }

func (b *Bucket) key(name string) string { return path.Join(b.prefix, name+suffix) }

// Put keeps a directory by a name, in place of what has it, whole or not at all.
func (b *Bucket) Put(ctx context.Context, name, dir string) error {
	packed, in := io.Pipe()
	defer packed.Close() // which ends pack
	go func() { in.CloseWithError(pack(in, dir)) }()
	_, err := b.client.PutObject(ctx, b.name, b.key(name), packed, -1, minio.PutObjectOptions{ContentType: "application/gzip", PartSize: partSize})
	if err != nil {
		return fmt.Errorf("upload %s to bucket %s: %w", b.key(name), b.name, err)
	}
	return nil
}

func pack(to io.Writer, dir string) error {
	compressed := gzip.NewWriter(to)
	files := tar.NewWriter(compressed)
	return errors.Join(files.AddFS(os.DirFS(dir)), files.Close(), compressed.Close())
}

// Get makes dir, which must be empty or not be there, the directory of that name, whole or not at all.
// It reports whether there was one. If the bucket itself is missing, the error is fs.ErrNotExist.
func (b *Bucket) Get(ctx context.Context, name, dir string) (found bool, err error) {
	object, err := b.client.GetObject(ctx, b.name, b.key(name), minio.GetObjectOptions{})
	if err == nil {
		defer object.Close()
		err = unpackWhole(object, dir)
	}
	if isMissingBucket(err) {
		return false, missingError(b.name)
	}
	if minio.ToErrorResponse(err).StatusCode == http.StatusNotFound {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("download %s from bucket %s: %w", b.key(name), b.name, err)
	}
	return true, nil
}

// unpackWhole makes the directory beside dir, and then puts it in place.
func unpackWhole(from io.Reader, dir string) error {
	part := dir + ".part"
	if err := os.RemoveAll(part); err != nil { // of who was killed
		return err
	}
	defer os.RemoveAll(part)
	if err := unpack(from, part); err != nil {
		return err
	}
	if err := os.Remove(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Rename(part, dir)
}

// unpack writes files and directories, and none outside of dir. Links are left out.
func unpack(from io.Reader, dir string) error {
	compressed, err := gzip.NewReader(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for files := tar.NewReader(compressed); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		switch mode := fs.FileMode(header.Mode).Perm(); header.Typeflag {
		case tar.TypeDir:
			err = root.MkdirAll(header.Name, mode|0o700)
		case tar.TypeReg:
			err = write(root, header.Name, mode, files)
		}
		if err != nil {
			return err
		}
	}
}

func write(root *os.Root, name string, mode fs.FileMode, content io.Reader) error {
	if err := root.MkdirAll(path.Dir(name), 0o777); err != nil {
		return err
	}
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode|0o600)
	if err != nil {
		return err
	}
	return errors.Join(sparse.Copy(file, content), file.Close())
}

// Names are those of the directories that are kept. If the bucket is missing, the error is fs.ErrNotExist.
func (b *Bucket) Names(ctx context.Context) (names []string, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // which ends the listing
	prefix := b.prefix
	if prefix != "" {
		prefix += "/"
	}
	for object := range b.client.ListObjects(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
		if isMissingBucket(object.Err) {
			return nil, missingError(b.name)
		}
		if object.Err != nil {
			return nil, fmt.Errorf("list bucket %s: %w", b.name, object.Err)
		}
		if name, kept := strings.CutSuffix(strings.TrimPrefix(object.Key, prefix), suffix); kept {
			names = append(names, name)
		}
	}
	return names, nil
}
