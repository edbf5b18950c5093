package process

import (
	"errors"
	"net"
)

func canIdentify() error {
	return errors.New("identifying the peer on a node's extra ports requires Linux; " +
		"run the nodes from a Go package or an image, with --world docker (in a Go test, -rashomon.world docker)")
}

func caller(*net.TCPConn, []int) (group int, err error) { return 0, canIdentify() }
