package agent

import (
	"net"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func dnsReply(t *testing.T, ttls ...uint32) []byte {
	name := dnsmessage.MustNewName("n1.example.")
	message := dnsmessage.Message{Questions: []dnsmessage.Question{{Name: name, Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}}}
	for _, ttl := range ttls {
		header := dnsmessage.ResourceHeader{Name: name, Class: dnsmessage.ClassINET, TTL: ttl}
		message.Answers = append(message.Answers, dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: nodeAddr.As4()}})
	}
	packed, err := message.Pack()
	if err != nil {
		t.Fatal(err)
	}
	return packed
}

func TestTTLsAreShortened(t *testing.T) {
	t.Setenv(agentFlag, shortTTLFlag)
	w := newWorld(t, cluster.DelayFault)
	resolver, _ := w.udp(t)
	var server *net.UDPConn
	w.node.do(t, func() (err error) {
		server, err = net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(dockerDNS, dnsPort)))
		return err
	})
	defer func() { _ = server.Close() }()
	whole := dnsReply(t, 600, 2, 600)
	for _, test := range []struct{ sent, want []byte }{
		{whole, dnsReply(t, maxTTL, 2, maxTTL)},
		{whole[:len(whole)-8], whole[:len(whole)-8]},
		{whole[:5], whole[:5]},
	} {
		if _, err := server.WriteTo(test.sent, resolver.LocalAddr()); err != nil {
			t.Fatal(err)
		}
		got := make([]byte, 512)
		_ = resolver.SetReadDeadline(time.Now().Add(time.Minute))
		if n, err := resolver.Read(got); err != nil || string(got[:n]) != string(test.want) {
			t.Errorf("got %x, %v; want %x", got[:n], err, test.want)
		}
	}
}
