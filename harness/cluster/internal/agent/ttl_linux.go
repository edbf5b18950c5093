package agent

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"

	"github.com/google/nftables/expr"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Docker's DNS server gives every answer a time to live of 600 s. A node that obeys it would not find a peer's new
// address before the trial has given up, so the agent shortens it.

const (
	// maxTTL is in seconds. It is the default of CoreDNS for the names in a Kubernetes cluster.
	maxTTL = 5

	dnsTable = tableName + "-dns"
	dnsQueue = 53000 // far from the numbers of the links' queues

	// Sizes and offsets of RFC 1035.
	dnsPort, dnsHeader, dnsQuestions, dnsAnswers = 53, 12, 4, 6
	questionTail, recordTTL, recordLength        = 4, 4, 8 // after a name
	recordTail                                   = 10
	pointerBits                                  = 0xc0
)

// dockerDNS is the address of Docker's DNS server within a container.
var dockerDNS = netip.AddrFrom4([4]byte{127, 0, 0, 11})

// shortenTTLs limits the time to live in the UDP replies of Docker's DNS server, until stop is called.
func (l *links) shortenTTLs() (stop func() error, err error) {
	if l.queue == nil {
		return nil, errors.New(l.lacks[cluster.DelayFault])
	}
	replies, err := openAlteringQueue(dnsQueue, cluster.Condition{}, withShortTTLs, l.fail)
	if err != nil {
		return nil, err
	}
	fromPort := slices.Concat(load(expr.PayloadBaseTransportHeader, 0, 2),
		rule{&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: binary.BigEndian.AppendUint16(nil, dnsPort)}})
	var nft firewall
	stop = func() error {
		defer nft.close()
		defer replies.close(true)
		return nft.remove(dnsTable)
	}
	err = nft.install(dnsTable, []rule{slices.Concat(fromPeer(dockerDNS), protocol(expr.CmpOpEq, udp), fromPort, l.queue(dnsQueue))})
	if err != nil {
		return nil, errors.Join(err, stop())
	}
	return stop, nil
}

// withShortTTLs returns a copy of an IPv4 packet with a DNS reply, in which no answer lives longer than maxTTL. It
// returns nil if the packet is malformed.
func withShortTTLs(packet []byte) []byte {
	if len(packet) < ipHeader {
		return nil
	}
	start := int(packet[0]&15) * 4
	if len(packet) < start+udpHeader+dnsHeader {
		return nil
	}
	changed := slices.Clone(packet)
	message := changed[start+udpHeader:]
	at := dnsHeader
	for range binary.BigEndian.Uint16(message[dnsQuestions:]) {
		at = skipName(message, at) + questionTail
	}
	for range binary.BigEndian.Uint16(message[dnsAnswers:]) {
		at = skipName(message, at)
		if at+recordTail > len(message) {
			return nil
		}
		ttl := message[at+recordTTL:]
		binary.BigEndian.PutUint32(ttl, min(binary.BigEndian.Uint32(ttl), maxTTL))
		at += recordTail + int(binary.BigEndian.Uint16(message[at+recordLength:]))
	}
	repairChecksum(changed, changed[start:], udpChecksum)
	return changed
}

// skipName returns the offset after the domain name at an offset. It may lie beyond the message.
func skipName(message []byte, at int) int {
	for at < len(message) && message[at] != 0 {
		if message[at]&pointerBits != 0 {
			return at + 2
		}
		at += 1 + int(message[at])
	}
	return at + 1
}
