package agent

import (
	"bytes"
	"encoding/binary"
	"maps"
	"math"
	"math/bits"
	"net"
	"slices"
	"testing"
	"time"
)

// A datagram is one that arrived.
type datagram struct {
	source, number int
	after          time.Duration // since it was sent
	at             time.Time
	content        []byte // what is in no other field: zeroes were sent
	broken         bool   // source or number are not what was sent
	size           int    // of the IP packet
}

// header is the number of bytes that a datagram's fields take: source, number,
// time, and the first two again, to tell whether they are what was sent.
const header = 24

// stream sends count numbered datagrams from each of so many peers to the node,
// one each gap, and returns what arrived until nothing came for a second. On a busy
// machine the gaps are longer: in a burst, the kernel itself would drop some.
func stream(t testing.TB, w *world, peers, count, size int, gap time.Duration) []datagram {
	t.Helper()
	node, first := w.udp(t)
	conns := []*net.UDPConn{first}
	for _, addr := range peerAddrs[1:peers] {
		conns = append(conns, w.udpFrom(t, addr, node))
	}
	base, sent := time.Now(), make(chan struct{})
	go func() {
		defer close(sent)
		ticks := time.NewTicker(max(gap, time.Millisecond))
		defer ticks.Stop()
		each := max(1, int(time.Millisecond/gap)) // of a peer, a tick
		payload := make([]byte, size)
		// An agent that got no processor answers late, and lets go what it holds by then.
		defer func() {
			if _, err := w.client.Do(t.Context(), hello); err != nil {
				t.Error(err)
			}
		}()
		for i := range count {
			if i%each == 0 {
				<-ticks.C
			}
			for source, conn := range conns {
				binary.BigEndian.PutUint32(payload, uint32(source))
				binary.BigEndian.PutUint32(payload[4:], uint32(i))
				binary.BigEndian.PutUint64(payload[8:], uint64(time.Since(base)))
				copy(payload[16:], payload[:8])
				if _, err := conn.Write(payload); err != nil {
					t.Error(err)
					return
				}
			}
		}
	}()
	var got []datagram
	buffer := make([]byte, 65536)
	for quiet := 0; quiet < 10; {
		node.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
		n, err := node.Read(buffer)
		if err != nil {
			select {
			case <-sent:
				quiet++
			default:
			}
			continue
		}
		quiet = 0
		now := time.Now()
		got = append(got, datagram{
			source:  int(binary.BigEndian.Uint32(buffer)),
			number:  int(binary.BigEndian.Uint32(buffer[4:])),
			after:   now.Sub(base) - time.Duration(binary.BigEndian.Uint64(buffer[8:])),
			at:      now,
			content: slices.Clone(buffer[header:n]),
			broken:  !bytes.Equal(buffer[:8], buffer[16:header]),
			size:    n + ipHeader + udpHeader,
		})
	}
	return got
}

func mean(got []datagram) time.Duration {
	var sum time.Duration
	for _, d := range got {
		sum += d.after
	}
	return sum / time.Duration(max(1, len(got)))
}

func deviation(got []datagram) time.Duration {
	middle, sum := mean(got), 0.0
	for _, d := range got {
		sum += math.Pow(float64(d.after-middle), 2)
	}
	return time.Duration(math.Sqrt(sum / float64(max(1, len(got)))))
}

// shares are what happened to the datagrams of one peer. Those reordered are told of those that
// could be.
type shares struct{ lost, reordered, duplicated, changed float64 }

func measure(t testing.TB, got []datagram, count int) shares {
	seen, highest := map[int]bool{}, -1
	var s shares
	for _, d := range got {
		flipped := 0
		for _, b := range d.content {
			flipped += bits.OnesCount8(b)
		}
		switch {
		case flipped > 1:
			t.Errorf("%d bits of one datagram are flipped", flipped)
		case flipped == 1:
			s.changed++
		}
		switch {
		case d.broken:
			s.changed++
			continue // and counted as lost
		case seen[d.number]:
			s.duplicated++
			continue
		case d.number < highest:
			s.reordered++
		}
		seen[d.number], highest = true, max(highest, d.number)
	}
	s.lost = float64(count - len(seen))
	s.reordered *= float64(len(seen)) / float64(max(1, overtakable(got)))
	for _, share := range []*float64{&s.lost, &s.reordered, &s.duplicated, &s.changed} {
		*share /= float64(count)
	}
	return s
}

// overtakable returns how many datagrams had another one so close behind that it comes first if
// they are held up. On a busy machine, some had not.
func overtakable(got []datagram) (count int) {
	sent := map[int]time.Time{}
	for _, d := range got {
		if !d.broken {
			sent[d.number] = d.at.Add(-d.after)
		}
	}
	numbers := slices.Sorted(maps.Keys(sent))
	for i := range max(0, len(numbers)-1) {
		if sent[numbers[i+1]].Sub(sent[numbers[i]]) < late {
			count++
		}
	}
	return count
}
