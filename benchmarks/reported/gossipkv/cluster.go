package main

import (
	"log"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"
)

const rejoinInterval = 10 * time.Second

// startGossip listens for peers, and joins them in the background.
func startGossip(name, listen string, addresses map[string]string, state *store) (*gossip, error) {
	bound, err := net.ResolveTCPAddr("tcp", listen)
	if err != nil {
		return nil, err
	}
	advertised, err := net.ResolveTCPAddr("tcp", addresses[name])
	if err != nil {
		return nil, err
	}
	config := memberlist.DefaultLANConfig()
	config.Name = name
	config.BindAddr, config.BindPort = bound.IP.String(), bound.Port
	config.AdvertiseAddr, config.AdvertisePort = advertised.IP.String(), advertised.Port

	g := &gossip{store: state}
	g.queue.NumNodes = func() int { return len(addresses) }
	g.queue.RetransmitMult = config.RetransmitMult
	config.Delegate = g
	list, err := memberlist.Create(config)
	if err != nil {
		return nil, err
	}
	for peer, address := range addresses {
		if peer != name {
			go stayJoined(list, peer, address)
		}
	}
	return g, nil
}

// stayJoined joins a peer whenever it is no member, because memberlist soon stops contacting a dead node.
func stayJoined(list *memberlist.Memberlist, peer, address string) {
	for {
		member := slices.ContainsFunc(list.Members(), func(n *memberlist.Node) bool { return n.Name == peer })
		if !member {
			if _, err := list.Join([]string{address}); err != nil {
				log.Printf("joining %s: %v", peer, err)
			}
		}
		time.Sleep(rejoinInterval)
	}
}
