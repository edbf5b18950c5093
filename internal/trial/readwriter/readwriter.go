// Package readwriter recognizes the clients of stores that have no compare-and-set, so that they need not
// declare one.
package readwriter

import (
	"context"
	"reflect"
)

// A Client is a workloads.RegisterClient without CompareAndSet.
type Client interface {
	Read(ctx context.Context, key string) (value int64, found bool, err error)
	Write(ctx context.Context, key string, value int64) error
	Close() error
}

// Only returns the client if it has no method named CompareAndSet. One with a wrong signature is a
// mistake, which the workload reports. A client that can invoke any operation is not limited to these either.
func Only(client any) (Client, bool) {
	c, ok := client.(Client)
	if !ok {
		return nil, false
	}
	_, swaps := reflect.TypeOf(client).MethodByName("CompareAndSet")
	_, isGeneral := client.(interface{ Serves(workload string) error })
	return c, !swaps && !isGeneral
}
