package containers_test

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// An ldapClient stores a key as one entry for each node that wrote it, and reads the entry with the latest timestamp.
// With a single entry, a race in OpenLDAP (ITS#10358) makes replicas diverge; see README.md.
type ldapClient struct {
	address string
	conn    atomic.Pointer[ldap.Conn] // Close may interrupt an operation
}

func dialLDAP(_ context.Context, address string) (rashomontest.Client, error) {
	return &ldapClient{address: address}, nil
}

// connect returns an open connection with the context's deadline. The library does not reconnect by itself.
func (c *ldapClient) connect(ctx context.Context) (conn *ldap.Conn, err error) {
	deadline, _ := ctx.Deadline()
	conn = c.conn.Load()
	if conn == nil || conn.IsClosing() {
		conn, err = ldap.DialURL("ldap://"+c.address, ldap.DialWithDialer(&net.Dialer{Deadline: deadline}))
		if err != nil {
			return nil, rashomontest.Definite(err)
		}
		c.conn.Store(conn)
	}
	conn.SetTimeout(time.Until(deadline))
	return conn, nil
}

func (c *ldapClient) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	conn, err := c.connect(ctx)
	if err != nil {
		return 0, false, err
	}
	reply, err := conn.Search(&ldap.SearchRequest{
		BaseDN: "o=test", Scope: ldap.ScopeWholeSubtree, Filter: "(cn=" + ldap.EscapeFilter(key) + ")",
		Attributes: []string{"description", "entryCSN"},
	})
	if err != nil || len(reply.Entries) == 0 {
		return 0, false, err
	}
	latest := slices.MaxFunc(reply.Entries, func(a, b *ldap.Entry) int {
		return cmp.Compare(a.GetAttributeValue("entryCSN"), b.GetAttributeValue("entryCSN"))
	})
	value, err = strconv.ParseInt(latest.GetAttributeValue("description"), 10, 64)
	return value, true, err
}

func (c *ldapClient) Write(ctx context.Context, key string, value int64) error {
	conn, err := c.connect(ctx)
	if err != nil {
		return err
	}
	name := "cn=" + ldap.EscapeDN(key) + "+l=" + c.address + ",o=test"
	values := []string{strconv.FormatInt(value, 10)}
	add := ldap.NewAddRequest(name, nil)
	add.Attribute("objectClass", []string{"device"})
	add.Attribute("description", values)
	if err := conn.Add(add); !ldap.IsErrorWithCode(err, ldap.LDAPResultEntryAlreadyExists) {
		return err
	}
	modify := ldap.NewModifyRequest(name, nil)
	modify.Replace("description", values)
	return conn.Modify(modify)
}

func (c *ldapClient) Close() error {
	if conn := c.conn.Load(); conn != nil {
		return conn.Close()
	}
	return nil
}
