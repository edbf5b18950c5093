//go:build !linux

package logs

import "context"

// Only Linux has leases.
type lease struct{}

func takeLease(string) *lease { return nil }

func (*lease) awaitBreak(context.Context) bool { return false }

func (*lease) release() {}

func (*lease) replace(_, _ string) *lease { return nil }
