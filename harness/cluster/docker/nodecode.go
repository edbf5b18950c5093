package docker

import (
	"bytes"
	"fmt"
	"io"
	"reflect"
	"slices"
	"sync"

	"github.com/testcontainers/testcontainers-go"
)

// A nodeCode is the user's function that starts a node, with the contents of the readers in its
// requests. The function may return the same reader in every call, but that can be read only once.
type nodeCode struct {
	start runFunc
	roles []string // whose nodes it starts; nil means all

	mu       sync.Mutex
	contents map[io.Reader][]byte
}

func (c *nodeCode) describes(role string) bool {
	return c.roles == nil || slices.Contains(c.roles, role)
}

// rewind replaces each reader of the request by a new one with all of its content.
func (c *nodeCode) rewind(request *testcontainers.GenericContainerRequest) (err error) {
	request.Files = slices.Clone(request.Files)
	for i, file := range request.Files {
		if file.Reader == nil {
			continue
		}
		if request.Files[i].Reader, err = c.reread(file.Reader); err != nil {
			return fmt.Errorf("read the file for %s: %w", file.ContainerFilePath, err)
		}
	}
	if request.ContextArchive != nil {
		if request.ContextArchive, err = c.reread(request.ContextArchive); err != nil {
			return fmt.Errorf("read the ContextArchive: %w", err)
		}
	}
	return nil
}

func (c *nodeCode) reread(reader io.Reader) (*bytes.Reader, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !reflect.ValueOf(reader).Comparable() {
		return nil, fmt.Errorf("a %T cannot be told apart from other readers; pass a pointer to it", reader)
	}
	content, err := io.ReadAll(reader)
	if err != nil {
		return nil, err
	}
	if c.contents == nil {
		c.contents = map[io.Reader][]byte{}
	}
	if len(content) > 0 { // It is new, or has been refilled.
		c.contents[reader] = content
	}
	return bytes.NewReader(c.contents[reader]), nil
}
