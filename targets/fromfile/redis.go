//go:build !rashomon_slim || rashomon_redis

package fromfile

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"

	goredis "github.com/redis/go-redis/v9"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/targets/redis"
)

var (
	// redisRedirect captures the kind of a redirect, its host and its port.
	redisRedirect = regexp.MustCompile(`^(MOVED|ASK) \d+ (\S*):(\d+)$`)
	// clusterRejection matches the other errors that Redis Cluster sends instead of executing a command.
	clusterRejection = regexp.MustCompile(`^(CLUSTERDOWN|TRYAGAIN|CROSSSLOT) `)
	// scriptFailure matches the suffix of an error that ended a script, which may have written before.
	scriptFailure = regexp.MustCompile(` script: \w+, on @`)
)

type redisClient = *goredis.Client

// askRedis sends the step's command and stores the reply in r.
//
// It does not remember redirects: every command starts at the client's own node. A client of a node
// that is cut off therefore keeps using the old primary, while the others move to the new one.
func (a *asker) askRedis(ctx context.Context, address string, s *step, r *reply) error {
	words, err := fill(s.Redis, r.question)
	if err != nil {
		return harness.Definite(err)
	}
	r.sent = strings.Join(words, " ")
	command := xslices.Map(words, func(word string) any { return word })
	credentials, address := cutCredentials(address)
	for hops, asking := 0, false; ; hops++ {
		r.Reply, err = sendRedis(ctx, a.redisServer(credentials+address), command, asking)
		refusal, ok := errors.AsType[goredis.Error](err)
		if !ok {
			r.null = err == nil && r.Reply == nil
			return err
		}
		message := refusal.Error()
		redirect := redisRedirect.FindStringSubmatch(message)
		if redirect == nil || !s.redirects {
			r.Error = message
			if redirect != nil || clusterRejection.MatchString(message) && !scriptFailure.MatchString(message) {
				return harness.Definite(err)
			}
			return err
		}
		if hops == maxRedirects {
			return harness.Definite(fmt.Errorf("gave up after %d redirects: %w", maxRedirects, err))
		}
		host := redirect[2]
		if host == "" { // the host that was asked
			host = a.hostAt(address)
		}
		if address, err = a.system.redirect(a.cluster, net.JoinHostPort(host, redirect[3])); err != nil {
			return harness.Definite(err)
		}
		a.system.servedBy(ctx, a.cluster, address)
		asking = redirect[1] == "ASK"
	}
}

// hostAt returns the host on which the node behind a client address listens.
func (a *asker) hostAt(address string) string {
	if at, ok := a.system.locate(a.cluster, address); ok && a.system.isolated() {
		address = a.system.placeOf(at.node).Peers[at.node]
	}
	host, _, _ := net.SplitHostPort(address)
	return host
}

func (a *asker) redisServer(address string) *goredis.Client {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.servers[address] == nil {
		a.servers[address] = redis.Connect(a.dial, address)
		a.servers[address].AddHook(withoutHello{})
	}
	return a.servers[address]
}

// sendRedis sends a command once. ASKING applies only to the next command on its connection.
func sendRedis(ctx context.Context, server *goredis.Client, command []any, asking bool) (any, error) {
	if !asking {
		return redis.Outcome(server.Do(ctx, command...).Result())
	}
	conn := server.Conn()
	defer conn.Close()
	if err := conn.Do(ctx, "ASKING").Err(); err != nil {
		return nil, harness.Definite(errors.New("ASKING: " + err.Error())) // not a reply to the command
	}
	return redis.Outcome(conn.Do(ctx, command...).Result())
}

// withoutHello keeps go-redis from greeting a server with HELLO, which RESP2 does not need. Some servers that only
// borrow the protocol close the connection after a command that they do not know.
type withoutHello struct{}

func (withoutHello) DialHook(next goredis.DialHook) goredis.DialHook { return next }

func (withoutHello) ProcessPipelineHook(next goredis.ProcessPipelineHook) goredis.ProcessPipelineHook {
	return next
}

func (withoutHello) ProcessHook(next goredis.ProcessHook) goredis.ProcessHook {
	return func(ctx context.Context, command goredis.Cmder) error {
		if _, ofStep := command.(*goredis.Cmd); !ofStep && command.Name() == "hello" {
			return goredis.Nil // After any error reply, the library goes on as with an old server.
		}
		return next(ctx, command)
	}
}
