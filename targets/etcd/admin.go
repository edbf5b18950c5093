package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// administer is Maintenance.Admin. It goes on after a failed task, because some need no quorum.
func administer(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	return onMember(c, node, func(client *clientv3.Client) error {
		a := administrator{client, c.Address(node)}
		return errors.Join(a.monitor(ctx), a.backUp(ctx), a.changeAccounts(ctx), a.manageLeases(ctx), a.updateMember(ctx), a.planDowngrade(ctx))
	})
}

// An administrator performs an operator's tasks on one member.
type administrator struct {
	client  *clientv3.Client
	address string
}

// monitor sends the requests of monitoring tools. Any HTTP status is an answer, and older releases lack some of the paths.
func (a administrator) monitor(ctx context.Context) error {
	web := &http.Client{Transport: &http.Transport{}}
	defer web.CloseIdleConnections()
	for _, path := range []string{"/version", "/metrics", "/livez", "/readyz?verbose", "/health"} {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+a.address+path, nil)
		if err != nil {
			return err
		}
		response, err := web.Do(request)
		if err != nil {
			return err
		}
		if err := drain(response.Body); err != nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
	}
	return inOrder(
		func() (any, error) { return a.client.HashKV(ctx, a.address, 0) },
		func() (any, error) { return a.maintenance().Hash(ctx, &etcdserverpb.HashRequest{}) },
		func() (any, error) { return a.client.AlarmList(ctx) },
	)
}

func (a administrator) backUp(ctx context.Context) error {
	backup, err := a.client.Snapshot(ctx)
	if err != nil {
		return fmt.Errorf("back up: %w", err)
	}
	return drain(backup)
}

// accountCount makes the names of users and roles unique, because an interrupted task leaves its own behind.
var accountCount atomic.Int64

// changeAccounts creates and removes a user and a role. These changes pass through Raft and are stored beside the keys.
// Authentication stays off, so they do not affect the clients.
func (a administrator) changeAccounts(ctx context.Context) error {
	c, name, key := a.client, fmt.Sprint("rashomon-", accountCount.Add(1)), "admin/"
	end := clientv3.GetPrefixRangeEnd(key)
	return inOrder(
		func() (any, error) { return c.RoleAdd(ctx, name) },
		func() (any, error) {
			return c.RoleGrantPermission(ctx, name, key, end, clientv3.PermissionType(clientv3.PermReadWrite))
		},
		func() (any, error) {
			return c.UserAddWithOptions(ctx, name, "", &clientv3.UserAddOptions{NoPassword: true})
		},
		func() (any, error) { return c.UserGrantRole(ctx, name, name) },
		func() (any, error) { return c.UserList(ctx) },
		func() (any, error) { return c.UserGet(ctx, name) },
		func() (any, error) { return c.RoleList(ctx) },
		func() (any, error) { return c.RoleGet(ctx, name) },
		func() (any, error) { return c.RoleRevokePermission(ctx, name, key, end) },
		func() (any, error) { return c.UserRevokeRole(ctx, name, name) },
		func() (any, error) { return c.RoleDelete(ctx, name) },
		func() (any, error) { return c.UserDelete(ctx, name) },
	)
}

// manageLeases takes a lease through its life. The lease has no keys, so the revision does not change.
func (a administrator) manageLeases(ctx context.Context) error {
	const seconds = 10
	c := a.client
	lease, err := c.Grant(ctx, seconds)
	if err != nil {
		return fmt.Errorf("grant a lease: %w", err)
	}
	return inOrder(
		func() (any, error) { return c.Leases(ctx) },
		func() (any, error) { return c.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys()) },
		func() (any, error) { return c.KeepAliveOnce(ctx, lease.ID) },
		func() (any, error) { return c.Revoke(ctx, lease.ID) },
	)
}

// planDowngrade asks whether the cluster could return to the previous minor version, which changes nothing.
// The target's oldest series, 3.5, cannot.
func (a administrator) planDowngrade(ctx context.Context) error {
	status, err := a.client.Status(ctx, a.address)
	if err != nil {
		return fmt.Errorf("query the version: %w", err)
	}
	var minor int
	if _, err := fmt.Sscanf(status.Version, "3.%d.", &minor); err != nil || minor <= 5 {
		return err
	}
	_, err = a.maintenance().Downgrade(ctx, &etcdserverpb.DowngradeRequest{
		Action: etcdserverpb.DowngradeRequest_VALIDATE, Version: fmt.Sprintf("3.%d.0", minor-1),
	})
	return err
}

// maintenance returns a client for the requests that the library does not offer.
func (a administrator) maintenance() etcdserverpb.MaintenanceClient {
	return etcdserverpb.NewMaintenanceClient(a.client.ActiveConnection())
}

// updateMember sets the member's peer addresses to what they are, which is a change of Raft's configuration.
func (a administrator) updateMember(ctx context.Context) error {
	list, err := a.client.MemberList(ctx)
	if err != nil {
		return fmt.Errorf("list the members: %w", err)
	}
	for _, member := range list.Members {
		if member.ID == list.Header.MemberId {
			_, err = a.client.MemberUpdate(ctx, member.ID, member.PeerURLs)
		}
	}
	return err
}

// inOrder sends requests until one fails.
func inOrder(requests ...func() (reply any, err error)) error {
	for _, request := range requests {
		if _, err := request(); err != nil {
			return err
		}
	}
	return nil
}

func drain(body io.ReadCloser) error {
	_, err := io.Copy(io.Discard, body)
	return errors.Join(err, body.Close())
}
