package engines

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// The file functions of the standard library work with the calls that the simulation implements.
func TestSimulatedStandardLibrary(t *testing.T) {
	for name, use := range map[string]func(data string) error{
		"trees": useTrees, "copy": useCopy, "attributes": useAttributes, "stack": useStack,
	} {
		t.Run(name, func(t *testing.T) {
			result := errors.New("the node did not finish")
			main := func(place cluster.Place) error {
				data, err := filepath.EvalSymlinks(place.Data)
				if err != nil {
					return err
				}
				result = use(data)
				select {}
			}
			err := simulate(t, 1, main, func(ctx context.Context, c cluster.Cluster) error {
				defer time.Sleep(time.Second)
				return c.Start(ctx, node)
			})
			if err := errors.Join(err, result); err != nil {
				t.Error(err)
			}
		})
	}
}

func useTrees(data string) error {
	dir := filepath.Join(data, "a/b")
	source := fstest.MapFS{"top": {Data: []byte("1")}, "sub/file": {Data: []byte("22")}, "sub/empty": {}}
	if err := errors.Join(os.MkdirAll(dir, 0o777), os.CopyFS(dir, source), os.Symlink("a/b", "link")); err != nil {
		return err
	}
	if resolved, err := filepath.EvalSymlinks(filepath.Join(data, "link")); resolved != dir {
		return fmt.Errorf("the link leads to %q, %v", resolved, err)
	}
	root, err := os.OpenRoot("link")
	if err != nil {
		return err
	}
	err = errors.Join(
		root.Rename("top", "sub/moved"), root.Link("sub/file", "alias"),
		fstest.TestFS(root.FS(), "alias", "sub/moved", "sub/empty"), fstest.TestFS(os.DirFS(dir), "sub/file"),
		root.RemoveAll("sub"), root.Close(), os.RemoveAll("a"), os.RemoveAll("link"),
	)
	if left, listing := os.ReadDir("."); len(left) > 0 || listing != nil {
		return fmt.Errorf("%v are left, %v", left, listing)
	}
	return err
}

func useCopy(string) error {
	from, err := os.CreateTemp("", "")
	if err != nil {
		return err
	}
	to, err := os.Create("copy")
	if err != nil {
		return err
	}
	_, writing := from.WriteAt([]byte("text"), 0)
	_, copying := io.Copy(to, from)
	if text, err := os.ReadFile("copy"); string(text) != "text" {
		return fmt.Errorf("the copy holds %q, %v", text, errors.Join(err, writing, copying))
	}
	return errors.Join(to.Sync(), to.Close(), from.Close())
}

func useAttributes(data string) error {
	modified := time.Unix(1e9, 0)
	err := errors.Join(
		os.WriteFile("file", nil, 0o666), os.Truncate("file", 7), os.Chmod("file", 0o640), os.Lchown("file", -1, -1),
		syscall.Utimes("file", make([]syscall.Timeval, 2)), os.Chtimes("file", time.Time{}, modified), syscall.Access("file", syscall.O_RDWR),
	)
	if err != nil {
		return err
	}
	if info, err := os.Lstat("file"); err != nil || info.Size() != 7 || info.Mode() != 0o640 || !info.ModTime().Equal(modified) {
		return fmt.Errorf("got %v, %v", info, err)
	}
	if dir, err := os.Getwd(); dir != data {
		return fmt.Errorf("the working directory is %q, %v", dir, err)
	}
	// The simulation generates parts of /proc, and must hide the rest of the host's.
	for _, name := range []string{"/proc/interrupts", "/proc/self/pagemap"} {
		if _, err := os.Stat(name); !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s: got error %v", name, err)
		}
	}
	return nil
}

// useStack passes buffers on the stacks of new goroutines, at depths at which some stacks have to grow
// during the call.
func useStack(string) error {
	fd, err := syscall.Open("file", syscall.O_RDWR|syscall.O_CREAT|syscall.O_SYNC, 0o600)
	for depth := 0; depth < 200 && err == nil; depth++ {
		done := make(chan error)
		go func() { done <- atDepth(depth, fd, byte(depth)) }()
		err = <-done
	}
	return err
}

func atDepth(depth, fd int, value byte) error {
	if depth > 0 {
		return atDepth(depth-1, fd, value)
	}
	written, read := [4]byte{value, 1, 2, 3}, [4]byte{}
	var stat syscall.Stat_t
	_, writing := syscall.Pwrite(fd, written[:], 0)
	_, reading := syscall.Pread(fd, read[:], 0)
	if err := errors.Join(writing, reading, syscall.Fstat(fd, &stat)); err != nil || read != written || stat.Size != 4 {
		return fmt.Errorf("wrote %v, read %v and found %d bytes, %v", written, read, stat.Size, err)
	}
	return nil
}
