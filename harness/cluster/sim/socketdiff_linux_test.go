package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/nettest"
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A socketScript makes calls on loopback sockets, and records their results. The same script runs on the
// real kernel and in a simulated node.
type socketScript struct {
	*rand.Rand
	// deliver returns when the packets that were sent, and the answers to them, have arrived.
	deliver func()
	results []string
	open    map[int]bool
}

func (s *socketScript) record(call string, results ...any) {
	s.results = append(s.results, strings.TrimSpace(fmt.Sprintln(append([]any{call}, results...)...)))
	s.deliver()
}

// orPanic is for the calls that set a script up.
func orPanic[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (s *socketScript) socket(family, kind int) int {
	fd := orPanic(unix.Socket(family, kind|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0))
	s.open[fd] = true
	return fd
}

func (s *socketScript) close(fd int) {
	delete(s.open, fd)
	orPanic(0, unix.Close(fd))
}

// bound returns a socket with a free port on the loopback address.
func (s *socketScript) bound(kind int) (int, *unix.SockaddrInet4) {
	fd := s.socket(unix.AF_INET, kind)
	orPanic(0, unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	return fd, orPanic(unix.Getsockname(fd)).(*unix.SockaddrInet4)
}

func (s *socketScript) connected() [2]int {
	listener, address := s.bound(unix.SOCK_STREAM)
	orPanic(0, unix.Listen(listener, 1))
	near := s.socket(unix.AF_INET, unix.SOCK_STREAM)
	_ = unix.Connect(near, address) // in progress
	s.deliver()
	far, _, err := unix.Accept4(listener, unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC)
	s.open[orPanic(far, err)] = true
	for _, fd := range []int{near, far} { // as package net does
		orPanic(0, unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1))
	}
	return [2]int{near, far}
}

func (s *socketScript) receive(name string, fd, flags int) {
	buffer := make([]byte, 1+s.IntN(8))
	n, _, err := unix.Recvfrom(fd, buffer, flags)
	s.record(fmt.Sprint(name, " receives ", len(buffer), " with flags ", flags), string(buffer[:max(n, 0)]), err)
}

func (s *socketScript) send(name string, fd int) {
	text := []byte("abcdef")[:1+s.IntN(6)]
	s.record(name+" sends "+string(text), unix.Sendto(fd, text, unix.MSG_NOSIGNAL, nil))
}

// streams uses both ends of a TCP connection.
func (s *socketScript) streams() {
	ends := s.connected()
	for range 12 {
		i := s.IntN(2)
		fd, name := ends[i], string(rune('A'+i))
		switch choice := s.IntN(14); {
		case !s.open[fd]:
		case choice < 4:
			s.send(name, fd)
		case choice < 9:
			s.receive(name, fd, 0)
		case choice < 10:
			s.receive(name, fd, unix.MSG_PEEK)
		case choice < 11:
			_ = unix.Shutdown(fd, unix.SHUT_WR) // whether it fails depends on states that are not simulated
			s.record(name + " shuts down")
		case choice < 12:
			s.record(name+" sets no linger", unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}))
		default:
			s.close(fd)
			s.record(name + " closes")
		}
	}
}

// datagrams uses two UDP sockets that are connected to each other.
func (s *socketScript) datagrams() {
	a, addressOfA := s.bound(unix.SOCK_DGRAM)
	b, addressOfB := s.bound(unix.SOCK_DGRAM)
	orPanic(0, cmp.Or(unix.Connect(a, addressOfB), unix.Connect(b, addressOfA)))
	for range 12 {
		i := s.IntN(2)
		fd, name := []int{a, b}[i], string(rune('A'+i))
		switch choice := s.IntN(10); {
		case !s.open[fd]:
		case choice < 4:
			s.send(name, fd)
		case choice < 8:
			s.receive(name, fd, []int{0, 0, unix.MSG_PEEK}[s.IntN(3)])
		case choice < 9:
			pending, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)
			s.record(name+" has the error", pending, err)
		default: // it keeps its port, so that no other program gets the datagrams
			s.record(name+" stops receiving", unix.Connect(fd, orPanic(unix.Getsockname(fd))))
			s.open[fd] = false
		}
	}
}

// socketFamilies are those that the real kernel supports.
var socketFamilies = func() []int {
	if nettest.SupportsIPv6() {
		return []int{unix.AF_INET, unix.AF_INET6}
	}
	return []int{unix.AF_INET}
}()

// freePort returns a port that is free on all addresses.
func (s *socketScript) freePort(kind int) int {
	fd := s.socket(socketFamilies[len(socketFamilies)-1], kind)
	defer s.close(fd)
	if len(socketFamilies) == 1 {
		orPanic(0, unix.Bind(fd, &unix.SockaddrInet4{}))
		return orPanic(unix.Getsockname(fd)).(*unix.SockaddrInet4).Port
	}
	orPanic(0, cmp.Or(unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, 0), unix.Bind(fd, &unix.SockaddrInet6{})))
	return orPanic(unix.Getsockname(fd)).(*unix.SockaddrInet6).Port
}

// ports binds several sockets to one port.
func (s *socketScript) ports() {
	kind := []int{unix.SOCK_STREAM, unix.SOCK_DGRAM}[s.IntN(2)]
	port := s.freePort(kind)
	for range 3 {
		family := socketFamilies[s.IntN(len(socketFamilies))]
		fd, options := s.socket(family, kind), [3]int{s.IntN(2), s.IntN(2), s.IntN(2)}
		orPanic(0, unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, options[0]))
		orPanic(0, unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, options[1]))
		var address unix.Sockaddr = &unix.SockaddrInet6{Port: port}
		last := byte(s.IntN(2))
		if family == unix.AF_INET6 {
			orPanic(0, unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, options[2]))
		} else {
			address = &unix.SockaddrInet4{Port: port, Addr: [4]byte{127 * last, 0, 0, last}}
		}
		err := unix.Bind(fd, address)
		s.record(fmt.Sprint("kind ", kind, " family ", family, " options ", options, " specific ", last, " binds"), err)
		if err == nil && kind == unix.SOCK_STREAM && s.IntN(2) == 0 {
			s.record("it listens", unix.Listen(fd, 1))
		}
	}
}

// burst sends more datagrams than a small receive buffer holds.
func (s *socketScript) burst() {
	receiver, address := s.bound(unix.SOCK_DGRAM)
	sender, _ := s.bound(unix.SOCK_DGRAM)
	orPanic(0, unix.SetsockoptInt(receiver, unix.SOL_SOCKET, unix.SO_RCVBUF, 20_000))
	buffer, received := make([]byte, 1+s.IntN(1400)), 0
	for range 100 {
		orPanic(0, unix.Sendto(sender, buffer, 0, address))
	}
	for s.deliver(); ; received++ {
		if _, err := unix.Read(receiver, buffer); err != nil {
			break
		}
	}
	s.record("of 100 datagrams, 10 to 70 arrive:", received >= 10 && received <= 70)
}

func runSocketScript(seed uint64, script func(*socketScript), deliver func()) string {
	s := &socketScript{Rand: rand.New(rand.NewPCG(seed, 0)), deliver: deliver, open: map[int]bool{}}
	script(s)
	for fd := range s.open {
		s.close(fd)
	}
	return strings.Join(s.results, "\n")
}

// onRealKernel calls f on one processor. Linux handles the loopback packets of a processor in order, so a
// datagram that has arrived shows that all earlier packets have.
func onRealKernel(f func(deliver func())) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // the thread ends with the goroutine
		var allowed, one unix.CPUSet
		orPanic(0, unix.SchedGetaffinity(0, &allowed))
		for cpu := 0; one.Count() == 0; cpu++ {
			if allowed.IsSet(cpu) {
				one.Set(cpu)
			}
		}
		orPanic(0, unix.SchedSetaffinity(0, &one))
		fd := orPanic(unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0))
		defer func() { orPanic(0, unix.Close(fd)) }()
		orPanic(0, unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
		own := orPanic(unix.Getsockname(fd))
		f(func() {
			for range 3 { // a handshake has three packets
				orPanic(0, unix.Sendto(fd, []byte{0}, 0, own))
				orPanic(unix.Read(fd, make([]byte, 1)))
			}
		})
	}()
	<-done
}

func TestMainSocketsBehaveLikeLinux(t *testing.T) {
	wantProcesses(t)
	const seeds = 1000
	for name, script := range map[string]func(*socketScript){
		"streams": (*socketScript).streams, "datagrams": (*socketScript).datagrams, "ports": (*socketScript).ports, "burst": (*socketScript).burst,
	} {
		t.Run(name, func(t *testing.T) {
			var want, got [seeds]string
			onRealKernel(func(deliver func()) {
				for seed := range want {
					want[seed] = runSocketScript(uint64(seed), script, deliver)
				}
			})
			simulateMain(t, 1, func(cluster.Place) error {
				for seed := range got {
					got[seed] = runSocketScript(uint64(seed), script, func() { time.Sleep(4 * mostHop) })
				}
				select {}
			}, func(*testing.T, *mainCluster) { time.Sleep(time.Minute) })
			for seed := range want {
				if got[seed] != want[seed] {
					t.Fatalf("seed %d: Linux:\n%s\n\nthe simulation:\n%s", seed, want[seed], got[seed])
				}
			}
		})
	}
}

// On Linux, a loopback datagram is in the receiver's buffer when the call returns, so reading soon does not help.
func TestMainLoopbackBurstOverflows(t *testing.T) {
	received := 0
	simulateMain(t, 1, func(cluster.Place) error {
		receiver := orPanic(net.ListenPacket("udp4", "127.0.0.1:0"))
		sender, buffer := orPanic(net.Dial("udp4", receiver.LocalAddr().String())), make([]byte, 1400)
		for range 500 {
			orPanic(sender.Write(buffer))
		}
		for ; ; received++ {
			if _, _, err := receiver.ReadFrom(buffer); err != nil {
				return err
			}
		}
	}, func(t *testing.T, _ *mainCluster) {
		if received < 80 || received > 100 {
			t.Errorf("received %d of 500 datagrams, want as many as 208 KiB hold", received)
		}
	})
}
