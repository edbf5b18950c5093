package raftredis

import (
	"context"
	"encoding/binary"

	"github.com/syndtr/goleveldb/leveldb"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/internal/consensus"
	"github.com/rashomon-io/rashomon/targets/redis"
)

// digestKey holds a running hash of all changes to the state. As a key of the state, it is in
// snapshots and survives restarts.
var digestKey = []byte{digestByte}

// digest returns the running hash. The caller holds mu.
func (m *machine) digest() (uint64, error) {
	stored, found, err := (&transaction{state: m.db}).get(digestKey)
	if err != nil || !found {
		return 0, err
	}
	return index(stored)
}

// extendDigest adds to a batch the running hash that includes its changes. The caller holds mu.
func (m *machine) extendDigest(changes *leveldb.Batch) error {
	hash, err := m.digest()
	if err != nil {
		return err
	}
	hash = consensus.FoldText(hash, changes.Dump())
	changes.Put(digestKey, binary.BigEndian.AppendUint64(nil, hash))
	return nil
}

// probe returns the index of the last entry and the running hash.
func (m *machine) probe() (applied, hash uint64, err error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.torn {
		return 0, 0, errTorn
	}
	hash, err = m.digest()
	return m.applied, hash, err
}

func askState(ctx context.Context, c cluster.Cluster, node cluster.Node) (string, error) {
	server := redis.Connect(c.Dial, c.Address(node))
	defer server.Close() // The reply has been read.
	return server.Do(ctx, "state").Text()
}
