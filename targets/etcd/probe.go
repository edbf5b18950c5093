package etcd

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// probe is Target.Probe.
var probe = harness.Probe{Read: storedKeys, Interval: 2 * time.Second}

// hashedKeys limits the keys that one probe reads. The number of the others still enters the hash.
const hashedKeys = 2000

// storedKeys returns a member's revision, and a hash of its keys with their revisions. It does not use HashKV,
// whose result also depends on how far a compaction has got.
func storedKeys(ctx context.Context, c cluster.Cluster, node cluster.Node) (state harness.NodeState, err error) {
	err = onMember(c, node, func(client *clientv3.Client) error {
		all, err := client.Get(ctx, "", clientv3.WithFromKey(), clientv3.WithSerializable(), clientv3.WithKeysOnly(), clientv3.WithLimit(hashedKeys))
		if err != nil {
			return err
		}
		var listing []byte
		for _, entry := range all.Kvs {
			listing = fmt.Appendf(listing, "%q %d %d %d\n", entry.Key, entry.CreateRevision, entry.ModRevision, entry.Version)
		}
		state.Applied = uint64(all.Header.Revision)
		state.Hash = fmt.Sprintf("%d keys, %.8x", all.Count, sha256.Sum256(listing))
		return nil
	})
	return state, err
}
