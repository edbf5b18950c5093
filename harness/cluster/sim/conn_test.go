package sim

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/nettest"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// Connections do what every net.Conn does, here in real time.
func TestConn(t *testing.T) {
	testtier.RealTime(t, "sends traffic in real time")
	t.Parallel()
	nettest.TestConn(t, func() (near, far net.Conn, stop func(), err error) {
		near, far = connect("here", "there", &link{}, &link{})
		return near, far, func() { near.Close(); far.Close() }, nil
	})
}

// A pair is a connection between n1 and n2, over links that faults can hit.
type pair struct {
	*testing.T
	near, far   *conn
	there, back *link
}

func paired(t *testing.T, test func(pair)) {
	synctest.Test(t, func(t *testing.T) {
		p := pair{T: t, there: &link{}, back: &link{}}
		p.near, p.far = connect("n1", "n2", p.there, p.back)
		defer p.near.Close()
		defer p.far.Close()
		test(p)
	})
}

// takes sends text to the other end, and returns how long it was on its way.
func (p pair) takes(from *conn, text string) time.Duration {
	p.Helper()
	began := time.Now()
	if _, err := from.Write([]byte(text)); err != nil {
		p.Fatal(err)
	}
	p.expect(from.other, text)
	return time.Since(began)
}

func (p pair) expect(at *conn, want string) {
	p.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(at, got); err != nil || string(got) != want {
		p.Fatalf("got %q, %v; want %q", got, err, want)
	}
}

func (p pair) expectNothing(at *conn) {
	p.Helper()
	at.SetReadDeadline(time.Now().Add(time.Minute))
	if n, err := at.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		p.Fatalf("got %d bytes, %v; want silence", n, err)
	}
	at.SetReadDeadline(time.Time{})
}

func (p pair) expectEnd(at *conn, want error) {
	p.Helper()
	if n, err := at.Read(make([]byte, 1)); !errors.Is(err, want) {
		p.Fatalf("got %d bytes, %v; want %v", n, err, want)
	}
}

func TestSilentCutHoldsOneDirection(t *testing.T) {
	paired(t, func(p pair) {
		for range 3 {
			p.near.Write([]byte("under way, ")) // when the link is cut
			p.there.set(cluster.Condition{Cut: cluster.Silent})
			p.near.Write([]byte("and after"))
			p.expectNothing(p.far)
			p.takes(p.far, "the other direction is whole")
			p.there.set(cluster.Condition{})
			p.expect(p.far, "under way, and after")
		}
		p.there.set(cluster.Condition{Cut: cluster.Silent})
		p.near.Close()
		p.expectNothing(p.far)
		p.there.set(cluster.Condition{})
		p.expectEnd(p.far, io.EOF)
	})
}

// Also one that is lifted before anybody has looked.
func TestResetCut(t *testing.T) {
	for name, which := range map[string]func(pair) *link{
		"there": func(p pair) *link { return p.there },
		"back":  func(p pair) *link { return p.back },
	} {
		t.Run(name, func(t *testing.T) {
			paired(t, func(p pair) {
				p.near.Write([]byte("lost"))
				which(p).set(cluster.Condition{Cut: cluster.Reset})
				which(p).set(cluster.Condition{})
				for _, c := range []*conn{p.near, p.far} {
					p.expectEnd(c, syscall.ECONNRESET)
					if _, err := c.Write([]byte("x")); !errors.Is(err, syscall.ECONNRESET) {
						p.Errorf("writing: %v", err)
					}
				}
				if len(p.there.senders)+len(p.back.senders) > 0 {
					p.Error("the links remember the connection")
				}
			})
		})
	}
}

// Each condition takes longer than a healthy link, and as long as it says.
func TestSlowLinks(t *testing.T) {
	large := string(make([]byte, 100<<10))
	for name, test := range map[string]struct {
		condition   cluster.Condition
		text        string
		least, most time.Duration
	}{
		"healthy": {cluster.Condition{}, large, leastHop, mostHop},
		"delay":   {cluster.Condition{Delay: time.Second}, "x", time.Second, time.Second + mostHop},
		"jitter":  {cluster.Condition{Delay: time.Second, Jitter: 100 * time.Millisecond}, "x", 900 * time.Millisecond, 1100*time.Millisecond + mostHop},
		"normal":  {cluster.Condition{Delay: time.Second, Jitter: 10 * time.Millisecond, Normal: true}, "x", 900 * time.Millisecond, 1100 * time.Millisecond},
		"rate":    {cluster.Condition{BytesPerSecond: 10 << 10}, large, 10 * time.Second, 10*time.Second + mostHop},
		"loss":    {cluster.Condition{Loss: 0.5}, large, resendAfter, time.Hour},
		"corrupt": {cluster.Condition{Corrupt: 0.5}, large, resendAfter, time.Hour},
		"reorder": {cluster.Condition{Reorder: 1}, "x", mostHop, 2 * mostHop},
	} {
		t.Run(name, func(t *testing.T) {
			paired(t, func(p pair) {
				p.there.set(test.condition)
				if took := p.takes(p.near, test.text); took < test.least || took > test.most {
					t.Errorf("took %v, want %v to %v", took, test.least, test.most)
				}
				if took := p.takes(p.far, test.text); took > mostHop {
					t.Errorf("the other direction took %v", took)
				}
				p.near.Write([]byte(test.text)) // what is under way is not late any more
				p.there.set(cluster.Condition{})
				began := time.Now()
				p.expect(p.far, test.text)
				if took := time.Since(began); took > mostHop {
					t.Errorf("after the heal, it took %v", took)
				}
			})
		})
	}
}

func TestRepairedCorruptionArrives(t *testing.T) {
	paired(t, func(p pair) {
		p.there.set(cluster.Condition{Corrupt: 1, Repair: true})
		sent := []byte{0}
		p.near.Write(sent)
		got := make([]byte, 1)
		if _, err := io.ReadFull(p.far, got); err != nil || got[0] == 0 || sent[0] != 0 {
			t.Errorf("got %x, %v; the sender has %x", got, err, sent)
		}
	})
}

func TestBackpressure(t *testing.T) {
	paired(t, func(p pair) {
		p.near.SetWriteDeadline(time.Now().Add(time.Second))
		sent, err := p.near.Write(make([]byte, 2*maxUnderWay))
		if !errors.Is(err, os.ErrDeadlineExceeded) || sent < maxUnderWay || sent > maxUnderWay+packetSize {
			t.Errorf("sent %d bytes, %v", sent, err)
		}
		p.near.SetWriteDeadline(time.Time{})
		go p.near.Write([]byte("more"))
		p.expect(p.far, string(make([]byte, sent))+"more")
	})
}

// What is sent to a closed end is lost at first, and then fails, as in TCP.
func TestWritingToAClosedEnd(t *testing.T) {
	paired(t, func(p pair) {
		p.takes(p.near, "hello")
		p.far.Close()
		p.expectEnd(p.near, io.EOF)
		if _, err := p.near.Write([]byte("lost")); err != nil {
			t.Error(err)
		}
		if _, err := p.near.Write([]byte("refused")); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("error %v", err)
		}
	})
}
