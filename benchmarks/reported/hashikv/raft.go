package main

import (
	"maps"
	"net"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

const (
	retainedSnapshots = 2
	raftConnections   = 3
	raftTimeout       = 10 * time.Second
)

type config struct {
	id, dir, raftListen string
	raftPeers           map[string]string
	snapshotThreshold   uint64
}

// openRaft starts the node from its directory. At the first start, all peers become voters.
func openRaft(c config, state *fsm) (*raft.Raft, error) {
	settings := raft.DefaultConfig()
	settings.LocalID = raft.ServerID(c.id)
	settings.LogLevel = "INFO"
	settings.SnapshotThreshold = c.snapshotThreshold
	settings.TrailingLogs = c.snapshotThreshold
	settings.SnapshotInterval = 2 * time.Second // only how often the threshold is checked

	advertised, err := net.ResolveTCPAddr("tcp", c.raftPeers[c.id])
	if err != nil {
		return nil, err
	}
	transport, err := raft.NewTCPTransport(c.raftListen, advertised, raftConnections, raftTimeout, os.Stderr)
	if err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStore(c.dir, retainedSnapshots, os.Stderr)
	if err != nil {
		return nil, err
	}
	logs, err := openLog(c.dir)
	if err != nil {
		return nil, err
	}
	started, err := raft.HasExistingState(logs, logs, snapshots)
	if err != nil {
		return nil, err
	}
	if !started {
		if err := raft.BootstrapCluster(settings, logs, logs, snapshots, transport, voters(c.raftPeers)); err != nil {
			return nil, err
		}
	}
	settings.NoSnapshotRestoreOnStart, err = state.checkpoint.load(state)
	if err != nil {
		return nil, err
	}
	return raft.NewRaft(settings, state, logs, logs, snapshots, transport)
}

func voters(peers map[string]string) raft.Configuration {
	var c raft.Configuration
	for _, id := range slices.Sorted(maps.Keys(peers)) {
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(peers[id])})
	}
	return c
}
