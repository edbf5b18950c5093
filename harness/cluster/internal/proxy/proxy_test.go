package proxy

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

// blink is how long a test watches that nothing happens.
const blink = 30 * time.Millisecond

var silent, broken, whole = cluster.Condition{Cut: cluster.Silent}, cluster.Condition{Cut: cluster.Reset}, cluster.Condition{}

// A fixture is a proxy and what it leads to.
type fixture struct {
	*proxy
	there, back *link
	server      *net.TCPListener
}

func newFixture(t testing.TB) fixture {
	t.Helper()
	server, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(t, err)
	return leading(t, server, server.Addr().String())
}

func leading(t testing.TB, server *net.TCPListener, destination string) fixture {
	t.Helper()
	there, back := newLink(), newLink()
	p := newProxy(destination, func(*net.TCPConn) (*link, *link, bool) { return there, back, true })
	_, err := p.listen("127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() {
		p.stop()
		p.wait()
		if server != nil {
			server.Close()
		}
	})
	return fixture{p, there, back, server}
}

// set does what SetLinks does.
func (f fixture) set(l *link, c cluster.Condition) {
	l.set(c)
	f.reset((*connection).isReset)
}

// carried returns how many connections the proxy has.
func (f fixture) carried() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.open)
}

func (f fixture) dial(t testing.TB) *net.TCPConn {
	t.Helper()
	conn, err := net.DialTCP("tcp4", nil, f.listener.Addr().(*net.TCPAddr))
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn
}

func (f fixture) accept(t testing.TB) *net.TCPConn {
	t.Helper()
	must(t, f.server.SetDeadline(time.Now().Add(time.Minute)))
	conn, err := f.server.AcceptTCP()
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn
}

// pair is a connection that has been used both ways.
func (f fixture) pair(t testing.TB) (client, server *net.TCPConn) {
	t.Helper()
	client = f.dial(t)
	server = f.accept(t)
	transfer(t, client, server)
	transfer(t, server, client)
	return client, server
}

// transfer sends a few bytes and waits for them.
func transfer(t testing.TB, from, to *net.TCPConn) {
	t.Helper()
	send(t, from, "hello")
	expect(t, to, "hello")
}

func send(t testing.TB, to *net.TCPConn, text string) {
	t.Helper()
	_, err := to.Write([]byte(text))
	must(t, err)
}

func expect(t testing.TB, from *net.TCPConn, want string) {
	t.Helper()
	must(t, from.SetReadDeadline(time.Now().Add(time.Minute)))
	got := make([]byte, len(want))
	if _, err := io.ReadFull(from, got); err != nil || string(got) != want {
		t.Fatalf("got %q, %v; want %q", got, err, want)
	}
}

// expectNothing watches for a blink that neither bytes nor an end arrive.
func expectNothing(t testing.TB, from *net.TCPConn) {
	t.Helper()
	must(t, from.SetReadDeadline(time.Now().Add(blink)))
	if n, err := from.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("got %d bytes, %v; want silence", n, err)
	}
}

func expectEnd(t testing.TB, from *net.TCPConn, want error) {
	t.Helper()
	must(t, from.SetReadDeadline(time.Now().Add(time.Minute)))
	if n, err := from.Read(make([]byte, 1)); !errors.Is(err, want) {
		t.Fatalf("got %d bytes, %v; want %v", n, err, want)
	}
}

// expectReset dials, and is reset while it does or soon after.
func (f fixture) expectReset(t testing.TB) {
	t.Helper()
	conn, err := net.DialTCP("tcp4", nil, f.listener.Addr().(*net.TCPAddr))
	if err == nil {
		defer conn.Close()
		expectEnd(t, conn, syscall.ECONNRESET)
	} else if !errors.Is(err, syscall.ECONNRESET) {
		t.Fatalf("dialling: %v", err)
	}
}

func TestSilentCutHoldsOneDirection(t *testing.T) {
	f := newFixture(t)
	client, server := f.pair(t)
	for range 3 {
		f.set(f.there, silent)
		send(t, client, "question")
		expectNothing(t, server)
		transfer(t, server, client) // the other direction is whole
		f.set(f.there, whole)
		expect(t, server, "question")

		f.set(f.back, silent)
		transfer(t, client, server)
		send(t, server, "answer")
		expectNothing(t, client)
		f.set(f.back, whole)
		expect(t, client, "answer")
	}
}

func TestSilentCutHoldsNewConnections(t *testing.T) {
	for name, which := range map[string]func(fixture) *link{
		"there": func(f fixture) *link { return f.there },
		"back":  func(f fixture) *link { return f.back },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.set(which(f), silent)
			given := f.dial(t)
			eventually.Holds(t, "it is held", func() bool { return f.carried() == 1 })
			must(t, given.Close()) // given up: never seen
			eventually.Holds(t, "it is forgotten", func() bool { return f.carried() == 0 })
			client := f.dial(t)
			send(t, client, "hello")
			must(t, f.server.SetDeadline(time.Now().Add(blink)))
			if conn, err := f.server.Accept(); err == nil {
				t.Fatalf("a connection came through the cut: %v", conn)
			}
			f.set(which(f), whole)
			expect(t, f.accept(t), "hello")
		})
	}
}

func TestSilentCutHoldsTheEnd(t *testing.T) {
	for name, test := range map[string]struct {
		linger int
		want   error
	}{
		"fin":   {-1, io.EOF},
		"reset": {0, syscall.ECONNRESET},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			client, server := f.pair(t)
			f.set(f.back, silent)
			must(t, server.SetLinger(test.linger))
			must(t, server.Close())
			expectNothing(t, client)
			f.set(f.back, whole)
			expectEnd(t, client, test.want)
		})
	}
}

// A write that meets a dead destination tells the source, though the
// destination had ended its own direction in good order.
func TestResetAfterEndTravelsBack(t *testing.T) {
	f := newFixture(t)
	client, server := f.pair(t)
	must(t, server.Close())
	expectEnd(t, client, io.EOF)
	eventually.Holds(t, "writing fails", func() bool {
		_, err := client.Write([]byte("anybody?"))
		return err != nil
	})
}

func TestHalfClose(t *testing.T) {
	f := newFixture(t)
	client := f.dial(t)
	send(t, client, "question")
	must(t, client.CloseWrite())
	server := f.accept(t)
	expect(t, server, "question")
	expectEnd(t, server, io.EOF)
	transfer(t, server, client)
	must(t, server.Close())
	expectEnd(t, client, io.EOF)
	eventually.Holds(t, "the connection is forgotten", func() bool { return f.carried() == 0 })
}

func TestResetCut(t *testing.T) {
	for name, which := range map[string]func(fixture) *link{
		"there": func(f fixture) *link { return f.there },
		"back":  func(f fixture) *link { return f.back },
	} {
		for before, condition := range map[string]cluster.Condition{"whole": whole, "silent": silent} {
			t.Run(name+" after "+before, func(t *testing.T) {
				f := newFixture(t)
				client, server := f.pair(t)
				f.set(which(f), condition)
				f.set(which(f), broken)
				expectEnd(t, client, syscall.ECONNRESET)
				expectEnd(t, server, syscall.ECONNRESET)
				f.expectReset(t)
				f.set(which(f), whole)
				f.pair(t)
			})
		}
	}
}

func TestDestinationRefuses(t *testing.T) {
	leading(t, nil, "127.0.0.1:1").expectReset(t) // a port that no other process is given
}

// Whatever happens to a link short of a reset, all bytes arrive once it is
// healed, in order.
func TestNoByteIsLostOrReordered(t *testing.T) {
	const size = 8 << 20
	f := newFixture(t)
	client, server := f.pair(t)
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	data := make([]byte, size)
	for i := range data {
		data[i] = byte(random.Uint32())
	}
	received := make(chan [sha256.Size]byte, 2)
	for _, way := range []struct{ from, to *net.TCPConn }{{client, server}, {server, client}} {
		go func() {
			io.Copy(way.from, bytes.NewReader(data))
			way.from.CloseWrite()
		}()
		go func() {
			all, err := io.ReadAll(way.to)
			if err != nil {
				t.Error(err)
			}
			received <- sha256.Sum256(all)
		}()
	}
	conditions := []cluster.Condition{
		whole, silent,
		{Delay: 2 * time.Millisecond, Jitter: 2 * time.Millisecond},
		{BytesPerSecond: 100 << 10},
		{Delay: time.Millisecond, BytesPerSecond: 20 << 20},
	}
	for range 40 {
		f.set([]*link{f.there, f.back}[random.IntN(2)], conditions[random.IntN(len(conditions))])
		<-time.After(time.Duration(random.IntN(5000)) * time.Microsecond)
	}
	f.set(f.there, whole)
	f.set(f.back, whole)
	for range 2 {
		select {
		case got := <-received:
			if got != sha256.Sum256(data) {
				t.Error("what was received is not what was sent")
			}
		case <-time.After(time.Minute):
			t.Fatal("not all bytes have arrived")
		}
	}
}

// Each byte has a delay of its own, which is never out of range.
func TestDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rounds = 1000
		l := path{link: newLink()}
		l.set(cluster.Condition{Delay: 8 * time.Millisecond, Jitter: 4 * time.Millisecond})
		took := make([]time.Duration, rounds)
		var sum time.Duration
		for i := range took {
			began := time.Now()
			if _, ok := l.admit(t.Context(), l.due(), 1); !ok {
				t.Fatal("it was reset")
			}
			took[i] = time.Since(began)
			sum += took[i]
		}
		mean, least, most := sum/rounds, slices.Min(took), slices.Max(took)
		if least < 4*time.Millisecond || most > 12*time.Millisecond || most-least < 7*time.Millisecond || (mean-8*time.Millisecond).Abs() > time.Millisecond/2 {
			t.Errorf("8 ms ± 4 ms: mean %v, from %v to %v", mean, least, most)
		}
	})
}

// carryingTime returns the virtual time in which connections that share a link deliver what write sends on each.
func carryingTime(t *testing.T, condition cluster.Condition, connections int, write func(io.Writer)) (took time.Duration) {
	f := newFixture(t)
	var sockets []*net.TCPConn
	for range connections {
		client, server := f.pair(t)
		go io.Copy(io.Discard, server) // outside the bubble, where it would stop the time
		sockets = append(sockets, client)
	}
	synctest.Test(t, func(t *testing.T) {
		l, began := newLink(), time.Now()
		l.set(condition)
		var group sync.WaitGroup
		for _, socket := range sockets {
			d := direction{link: path{link: l}, queue: newQueue(), boot: l.sender.current.Load()}
			c := &connection{there: d, back: d}
			c.ctx, c.cancel = context.WithCancel(t.Context())
			c.fins.Store(1) // The other direction has ended.
			from, source := io.Pipe()
			group.Go(func() {
				defer source.Close()
				write(source)
			})
			group.Go(func() { c.receive(d, from) })
			group.Go(func() { c.deliver(d, socket, d) })
		}
		group.Wait()
		took = time.Since(began)
	})
	return took
}

// A delay postpones the flow, and does not thin it.
func TestDelayDoesNotLimitThroughput(t *testing.T) {
	const delay, messages = 50 * time.Millisecond, 100
	took := carryingTime(t, cluster.Condition{Delay: delay}, 1, func(w io.Writer) {
		for range messages {
			time.Sleep(time.Millisecond)
			w.Write([]byte("message"))
		}
	})
	if want := messages*time.Millisecond + delay; took != want {
		t.Errorf("took %v, want %v", took, want)
	}
}

func TestThrottle(t *testing.T) {
	const rate, each, connections = 1 << 20, 100 << 10, 3
	const want = connections * each * time.Second / rate
	took := carryingTime(t, cluster.Condition{BytesPerSecond: rate}, connections, func(w io.Writer) { w.Write(make([]byte, each)) })
	if took < want-2*burst || took > want {
		t.Errorf("%d bytes at %d a second took %v, want %v", connections*each, rate, took, want)
	}
}

// In real time, only the lower bound holds on every machine.
func TestConditionsSlowRealConnections(t *testing.T) {
	const least = 30 * time.Millisecond
	for _, condition := range []cluster.Condition{{Delay: least}, {BytesPerSecond: 100}} {
		f := newFixture(t)
		client, server := f.pair(t)
		f.set(f.there, condition)
		began := time.Now()
		transfer(t, client, server)
		if took := time.Since(began); took < least {
			t.Errorf("%+v: took only %v", condition, took)
		}
	}
}

// A rate so low that the next byte is an hour away does not survive its end.
func TestLiftedRateLetsGo(t *testing.T) {
	f := newFixture(t)
	client, server := f.pair(t)
	f.set(f.there, cluster.Condition{BytesPerSecond: 1})
	send(t, client, "a slow message")
	f.set(f.there, whole)
	expect(t, server, "a slow message")
}

func TestHeldBytesAreBounded(t *testing.T) {
	testtier.RealTime(t, "sends traffic in real time")
	const much = 256 << 20
	f := newFixture(t)
	client, _ := f.pair(t)
	f.set(f.there, silent)
	must(t, client.SetWriteDeadline(time.Now().Add(time.Minute)))
	sent, err := client.Write(make([]byte, queueBytes))
	must(t, err)
	must(t, client.SetWriteDeadline(time.Now().Add(500*time.Millisecond)))
	for block := make([]byte, 1<<20); sent < much && err == nil; {
		var n int
		n, err = client.Write(block)
		sent += n
	}
	t.Logf("sent %d bytes into a cut link", sent)
	if sent >= much {
		t.Errorf("a cut link took %d bytes, want %d and what the kernel holds", sent, queueBytes)
	}
}

func TestStopEndsEverything(t *testing.T) {
	before := runtime.NumGoroutine()
	f := newFixture(t)
	f.pair(t)
	f.set(f.back, silent)
	client := f.dial(t) // held
	f.stop()
	f.wait()
	expectEnd(t, client, syscall.ECONNRESET)
	eventually.Holds(t, "goroutines end", func() bool { return runtime.NumGoroutine() <= before })
}

func BenchmarkDirectRoundTrip(b *testing.B) {
	f := newFixture(b)
	client, err := net.DialTCP("tcp4", nil, f.server.Addr().(*net.TCPAddr))
	must(b, err)
	defer client.Close()
	roundTrips(b, client, f.accept(b))
}

func BenchmarkProxyRoundTrip(b *testing.B) {
	f := newFixture(b)
	client, server := f.pair(b)
	roundTrips(b, client, server)
}

func roundTrips(b *testing.B, client, server *net.TCPConn) {
	must(b, server.SetDeadline(time.Time{}))
	must(b, client.SetDeadline(time.Time{}))
	go io.Copy(server, server)
	message := make([]byte, 128)
	for b.Loop() {
		_, err := client.Write(message)
		must(b, err)
		_, err = io.ReadFull(client, message)
		must(b, err)
	}
}

func BenchmarkDirectThroughput(b *testing.B) {
	f := newFixture(b)
	client, err := net.DialTCP("tcp4", nil, f.server.Addr().(*net.TCPAddr))
	must(b, err)
	defer client.Close()
	throughput(b, client, f.accept(b))
}

func BenchmarkProxyThroughput(b *testing.B) {
	f := newFixture(b)
	client, server := f.pair(b)
	throughput(b, client, server)
}

func throughput(b *testing.B, client, server *net.TCPConn) {
	must(b, server.SetDeadline(time.Time{}))
	block := make([]byte, 64<<10)
	b.SetBytes(int64(len(block)))
	go func() {
		for {
			if _, err := client.Write(block); err != nil {
				return
			}
		}
	}()
	buffer := make([]byte, len(block))
	for b.Loop() {
		_, err := io.ReadFull(server, buffer)
		must(b, err)
	}
}

// must ends the test on an error.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
