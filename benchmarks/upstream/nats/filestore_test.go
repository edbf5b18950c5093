package nats

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"
)

// TestPutAfterZeroedBlockIsNotFound shows that a server acknowledges a put after a power loss and then does
// not find its key. The put is on disk: a read by revision finds it, and so does a get after another restart.
// Losing the unsynced put from before the power loss is expected.
//
// The server trusts index.db if the checksum in it equals the last 8 bytes of the last message block. For an
// empty stream that checksum is zero, which also matches a block that kept its length but lost its contents.
// The server therefore notices the damage only in the middle of the next write. By then writeMsgRecordLocked
// has added the key to the block's subject index, and the repair of the block clears that index.
func TestPutAfterZeroedBlockIsNotFound(t *testing.T) {
	for _, c := range []struct {
		name      string
		zeroBlock bool // whether the block keeps its length; otherwise it is empty, as before the put
		keepIndex bool // whether the index.db of the empty bucket survives; otherwise there is none
		wantBug   bool
	}{
		{name: "zeroed block and old index", zeroBlock: true, keepIndex: true, wantBug: true},
		{name: "control without an index", zeroBlock: true},
		{name: "control with an empty block", keepIndex: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx, dir := t.Context(), t.TempDir()
			messages := filepath.Join(dir, "jetstream", server.DEFAULT_GLOBAL_ACCOUNT, "streams", "KV_bucket", "msgs")
			indexPath, blockPath := filepath.Join(messages, "index.db"), filepath.Join(messages, "1.blk")
			start := func() (*server.Server, jetstream.KeyValue) {
				s := startServer(t, server.Options{StoreDir: dir})
				kv, err := connect(t, s).KeyValue(ctx, "bucket")
				must(t, err)
				return s, kv
			}

			s := startServer(t, server.Options{StoreDir: dir})
			_, err := connect(t, s).CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: "bucket", Storage: jetstream.FileStorage})
			must(t, err)
			stopServer(s)
			oldIndex, err := os.ReadFile(indexPath)
			must(t, err)

			s, kv := start()
			_, err = kv.PutString(ctx, "before", "value")
			must(t, err)
			stopServer(s)

			// Leave the files as a power loss directly after the put could have left them.
			block, err := os.Stat(blockPath)
			must(t, err)
			must(t, os.Truncate(blockPath, 0))
			if c.zeroBlock {
				must(t, os.Truncate(blockPath, block.Size()))
			}
			must(t, os.Remove(indexPath))
			if c.keepIndex {
				must(t, os.WriteFile(indexPath, oldIndex, 0o600))
			}

			s, kv = start()
			revision, err := kv.PutString(ctx, "after", "value")
			must(t, err)
			_, err = kv.Get(ctx, "after")
			if !c.wantBug {
				must(t, err)
			} else if !errors.Is(err, jetstream.ErrKeyNotFound) {
				t.Fatalf("Get returned the error %v: the bug did not show; has it been fixed?", err)
			}
			_, err = kv.GetRevision(ctx, "after", revision)
			must(t, err)

			stopServer(s)
			_, kv = start()
			_, err = kv.Get(ctx, "after")
			must(t, err)
		})
	}
}
