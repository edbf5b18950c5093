//go:build !linux

package tcpprobe

// withholdAck does nothing, because only Linux has an option for it.
func withholdAck(int) error { return nil }
