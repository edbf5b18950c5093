//go:build unix

package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
)

// memberVariable names the environment variable that makes the test binary run a member. It holds a
// memberConfig as JSON.
const memberVariable = "UPSTREAM_ETCD_MEMBER"

// snapshotEvery is the number of entries between snapshots, and the number that a leader keeps for its followers.
const snapshotEvery = 10

type memberConfig struct {
	Name, Dir, Cluster         string
	PeerAddress, ClientAddress string
}

func TestMain(m *testing.M) {
	if encoded := os.Getenv(memberVariable); encoded != "" {
		if err := runMember(encoded); err != nil {
			log.Fatal(err)
		}
		return
	}
	m.Run()
}

// runMember runs a member with the default timeouts until the parent process exits.
func runMember(encoded string) error {
	var c memberConfig
	if err := json.Unmarshal([]byte(encoded), &c); err != nil {
		return err
	}
	config := embed.NewConfig()
	config.Name, config.Dir, config.InitialCluster = c.Name, c.Dir, c.Cluster
	config.ListenPeerUrls = []url.URL{{Scheme: "http", Host: c.PeerAddress}}
	config.ListenClientUrls = []url.URL{{Scheme: "http", Host: c.ClientAddress}}
	config.AdvertisePeerUrls, config.AdvertiseClientUrls = config.ListenPeerUrls, config.ListenClientUrls
	config.LogLevel = "panic"
	config.SnapshotCount, config.SnapshotCatchUpEntries = snapshotEvery, snapshotEvery
	if _, err := embed.StartEtcd(config); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, os.Stdin)
	return err
}

type member struct {
	config  memberConfig
	kill    func() // returns when the process has exited
	process *os.Process
	client  *clientv3.Client // talks only to this member
}

// startCluster starts three members as child processes.
func startCluster(tb testing.TB) []*member {
	tb.Helper()
	const size = 3
	addresses := freeAddresses(tb, 2*size)
	configs := make([]memberConfig, size)
	var peers []string
	for i := range configs {
		name := fmt.Sprint("member", i)
		configs[i] = memberConfig{
			Name: name, Dir: filepath.Join(tb.TempDir(), name), PeerAddress: addresses[i], ClientAddress: addresses[size+i],
		}
		peers = append(peers, name+"=http://"+addresses[i])
	}
	var members []*member
	for _, c := range configs {
		c.Cluster = strings.Join(peers, ",")
		members = append(members, startMember(tb, c))
	}
	return members
}

func startMember(tb testing.TB, c memberConfig) *member {
	tb.Helper()
	encoded, err := json.Marshal(c)
	must(tb, err)
	executable, err := os.Executable()
	must(tb, err)
	cmd := exec.Command(executable)
	cmd.Env = append(os.Environ(), memberVariable+"="+string(encoded))
	cmd.Stderr = os.Stderr
	_, err = cmd.StdinPipe() // closes when this process exits
	must(tb, err)
	must(tb, cmd.Start())
	kill := func() {
		cmd.Process.Kill()
		cmd.Wait()
	}
	tb.Cleanup(kill)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{c.ClientAddress}, Logger: zap.NewNop()})
	must(tb, err)
	tb.Cleanup(func() { client.Close() })
	return &member{config: c, kill: kill, process: cmd.Process, client: client}
}

// freeAddresses returns distinct loopback addresses that were free during the call.
func freeAddresses(tb testing.TB, count int) []string {
	tb.Helper()
	var addresses []string
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		must(tb, err)
		defer listener.Close()
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses
}

// waitForLeader waits until all the given members name the same one of them as the leader, and returns it.
func waitForLeader(ctx context.Context, tb testing.TB, members []*member) *member {
	tb.Helper()
	for ; ; time.Sleep(50 * time.Millisecond) {
		var leader *member
		named := map[uint64]bool{}
		for _, m := range members {
			status, err := m.client.Status(ctx, m.client.Endpoints()[0])
			if err != nil {
				tb.Fatalf("waiting for a leader: %v", err)
			}
			named[status.Leader] = true
			if status.Leader == status.Header.MemberId {
				leader = m
			}
		}
		if leader != nil && len(named) == 1 {
			return leader
		}
	}
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}
