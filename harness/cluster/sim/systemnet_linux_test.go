package sim

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func serveEcho(p cluster.Place) error {
	listener, err := net.Listen("tcp", ":7000")
	for err == nil {
		var conn net.Conn
		if conn, err = listener.Accept(); err == nil {
			go func() {
				defer conn.Close()
				_, _ = io.Copy(conn, conn)
			}()
		}
	}
	return err
}

// echo sends more than a connection buffers, closes its side, and expects the same back.
func echo(address string) error {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return err
	}
	defer conn.Close()
	sent := bytes.Repeat([]byte("0123456789"), maxUnderWay/4)
	go func() {
		_, _ = (&net.Buffers{sent[:5], sent[5:]}).WriteTo(conn)
		_ = conn.(*net.TCPConn).CloseWrite()
	}()
	received, err := io.ReadAll(conn)
	if err == nil && !bytes.Equal(received, sent) {
		err = fmt.Errorf("received %d bytes that differ from the %d sent", len(received), len(sent))
	}
	return err
}

func TestMainTCP(t *testing.T) {
	simulateMain(t, 2, serveEcho, func(t *testing.T, c *mainCluster) {
		for _, address := range []string{c.Address("n1"), c.ClientAddress("n2", ""), "n2:7000"} {
			must(t, echo(address))
		}
		for address, want := range map[string]string{"n1:7001": "connection refused", "localhost:7000": "connection refused", "n9:7000": "no such host", "10.77.0.99:7000": "network is unreachable"} {
			if err := echo(address); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %s", address, err, want)
			}
		}
		link := []cluster.Link{{From: cluster.Clients, To: "n1"}}
		must(t, c.SetLinks(t.Context(), link, cluster.Condition{Cut: cluster.Silent}))
		if err := echo(c.ClientAddress("n1", "")); !os.IsTimeout(err) {
			t.Errorf("across a silent cut: %v", err)
		}
		must(t, echo(c.Address("n1")))
		must(t, c.SetLinks(t.Context(), link, cluster.Condition{Cut: cluster.Reset}))
		if err := echo(c.ClientAddress("n1", "")); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("across a reset cut: %v", err)
		}
	})
}

func TestMainConn(t *testing.T) {
	simulateMain(t, 1, serveEcho, func(t *testing.T, c *mainCluster) {
		conn, err := c.Dial(t.Context(), c.ClientAddress("n1", ""))
		must(t, err)
		buffer, began := make([]byte, 10), time.Now()
		must(t, conn.SetReadDeadline(began.Add(time.Second)))
		if _, err := conn.Read(buffer); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(began) != time.Second {
			t.Errorf("got %v after %v", err, time.Since(began))
		}
		must(t, conn.SetReadDeadline(time.Time{}))

		// gRPC and some database drivers read the descriptor themselves.
		raw, err := conn.(*net.TCPConn).SyscallConn()
		must(t, err)
		fmt.Fprint(conn, "raw")
		var results []string
		must(t, raw.Read(func(fd uintptr) bool {
			n, _, err := syscall.Recvfrom(int(fd), buffer, syscall.MSG_PEEK)
			results = append(results, fmt.Sprint(n, err))
			return err == nil
		}))
		n, err := conn.Read(buffer)
		if got := fmt.Sprint(results, string(buffer[:n]), err); got != "[-1 resource temporarily unavailable 3 <nil>]raw<nil>" {
			t.Error(got)
		}

		time.AfterFunc(time.Second, func() { conn.Close() })
		if _, err := conn.Read(buffer); !errors.Is(err, net.ErrClosed) {
			t.Errorf("got %v from a connection that was closed meanwhile", err)
		}
	})
}

// Each node has its own loopback interface, and none is the real one.
func TestMainLoopback(t *testing.T) {
	outside, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer outside.Close()
	results := map[cluster.Node]string{}
	simulateMain(t, 2, func(p cluster.Place) error {
		if _, err := net.Listen("tcp", "localhost:80"); err != nil {
			return err
		}
		_, inUse := net.Listen("tcp", ":80")
		_, foreign := net.Listen("tcp", "clients:81")
		_, own := net.Dial("tcp", "127.0.0.1:80")
		_, peer := net.Dial("tcp", "n1:80")
		_, real := net.Dial("tcp", outside.Addr().String())
		results[p.Node] = fmt.Sprint(errors.Is(inUse, syscall.EADDRINUSE), errors.Is(foreign, syscall.EADDRNOTAVAIL), own == nil, errors.Is(peer, syscall.ECONNREFUSED), errors.Is(real, syscall.ECONNREFUSED))
		select {}
	}, func(t *testing.T, c *mainCluster) {
		if results["n1"] != "true true true true true" || results["n2"] != results["n1"] {
			t.Error(results)
		}
	})
}

func TestMainUDP(t *testing.T) {
	const sent = 200
	var received []byte
	var from net.Addr
	simulateMain(t, 2, func(p cluster.Place) error {
		conn, err := net.ListenPacket("udp", p.Listen)
		if err != nil {
			return err
		}
		to, err := net.ResolveUDPAddr("udp", "n2:7000")
		for buffer := make([]byte, 1); err == nil; {
			var sender net.Addr
			_, sender, err = conn.ReadFrom(buffer)
			if p.Node == "n2" {
				received, from = append(received, buffer[0]), sender
				continue
			}
			for i := range sent {
				_, _, err = conn.(*net.UDPConn).WriteMsgUDP([]byte{byte(i), 0}, nil, to)
				time.Sleep(time.Millisecond)
			}
		}
		return err
	}, func(t *testing.T, c *mainCluster) {
		trigger, err := net.Dial("udp", c.ClientAddress("n1", ""))
		must(t, err)
		defer trigger.Close()
		inOrder := func() bool {
			for i, b := range received {
				if int(b) != i {
					return false
				}
			}
			return true
		}
		for condition, holds := range map[cluster.Condition]func() bool{
			{}:                              func() bool { return len(received) == sent && inOrder() && from.String() == "10.77.0.1:7000" },
			{Cut: cluster.Silent}:           func() bool { return len(received) == 0 },
			{Loss: 0.5}:                     func() bool { return len(received) > sent/4 && len(received) < sent*3/4 },
			{Duplicate: 1}:                  func() bool { return len(received) == 2*sent },
			{Reorder: 0.5}:                  func() bool { return len(received) == sent && !inOrder() },
			{Corrupt: 1}:                    func() bool { return len(received) == 0 },
			{Corrupt: 1, Repair: true}:      func() bool { return len(received) == sent && !inOrder() },
			{Delay: 900 * time.Millisecond}: func() bool { return len(received) > sent/4 && len(received) < sent*3/4 },
			{BytesPerSecond: 200}:           func() bool { return len(received) > sent/4 && len(received) < sent*3/4 },
		} {
			must(t, c.SetLinks(t.Context(), []cluster.Link{{From: "n1", To: "n2"}}, condition))
			received = nil
			fmt.Fprint(trigger, "go")
			time.Sleep(time.Second)
			if !holds() {
				t.Errorf("%+v: received %v from %v", condition, received, from)
			}
			time.Sleep(2 * time.Second)
		}
	})
}

// Nodes that share http.DefaultClient must not share its connections, which would cross the wrong links.
func TestMainDefaultHTTPClient(t *testing.T) {
	get := func(url string) string {
		response, err := http.Get(url)
		if err != nil {
			return err.Error()
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return string(body)
	}
	simulateMain(t, 3, func(p cluster.Place) error {
		return http.ListenAndServe(p.Listen, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if host, _, _ := net.SplitHostPort(r.RemoteAddr); p.Node == "n3" {
				fmt.Fprint(w, host)
			} else {
				fmt.Fprint(w, get("http://"+p.Peers["n3"]))
			}
		}))
	}, func(t *testing.T, c *mainCluster) {
		for range 2 {
			if got := get("http://"+c.Address("n1")) + " " + get("http://"+c.Address("n2")); got != "10.77.0.1 10.77.0.2" {
				t.Errorf("n3 saw %s", got)
			}
			c.restart(t, "n1")
		}
	})
}

// A certificate that was issued today is valid, although virtual time is earlier.
func TestMainTLS(t *testing.T) {
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	template := &x509.Certificate{DNSNames: []string{"n1"}, NotBefore: time.Now().Add(time.Minute), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	must(t, err)
	certificate, err := x509.ParseCertificate(der)
	must(t, err)
	roots := x509.NewCertPool()
	roots.AddCert(certificate)
	simulateMain(t, 1, func(p cluster.Place) error {
		server := http.Server{Addr: p.Listen, Handler: http.NotFoundHandler(), TLSConfig: &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}}}
		return server.ListenAndServeTLS("", "")
	}, func(t *testing.T, c *mainCluster) {
		client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}}
		response, err := client.Get("https://n1:7000")
		must(t, err)
		response.Body.Close()
		if response.Proto != "HTTP/2.0" || response.StatusCode != http.StatusNotFound {
			t.Errorf("got %s %s", response.Proto, response.Status)
		}
	})
}

func TestMainSharedSocket(t *testing.T) {
	var shared net.Conn
	simulateMain(t, 1, func(p cluster.Place) (err error) {
		if shared, err = net.Dial("udp", p.Listen); err != nil {
			return err
		}
		select {}
	}, func(t *testing.T, c *mainCluster) {
		_, err := shared.Write([]byte{0})
		if got := take(&c.escapes); err == nil || !strings.Contains(got, "clients used a socket of another process (n1)") {
			t.Errorf("error %v, reported %q", err, got)
		}
	})
}
