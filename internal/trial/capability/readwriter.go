package capability

import (
	"context"
	"reflect"
)

// A ReadWriter is a workloads.RegisterClient without CompareAndSet, for stores that have none.
type ReadWriter interface {
	Read(ctx context.Context, key string) (value int64, found bool, err error)
	Write(ctx context.Context, key string, value int64) error
	Close() error
}

// A swapper has the optional method of a workloads.RegisterClient.
type swapper interface {
	CompareAndSet(ctx context.Context, key string, expected, value int64) (swapped bool, err error)
}

// OnlyReadsAndWrites returns the client if it has no method named CompareAndSet. One with a wrong signature is a
// mistake, which the workload reports, unless it is only inherited. A client that can invoke any operation is not limited to these either.
func OnlyReadsAndWrites(client any) (ReadWriter, bool) {
	c, ok := client.(ReadWriter)
	if !ok {
		return nil, false
	}
	_, swaps := reflect.TypeOf(client).MethodByName("CompareAndSet")
	if _, fits := client.(swapper); swaps && !fits && inherits(client, "CompareAndSet", "Read", "Write") {
		swaps = false
	}
	_, isGeneral := client.(interface{ Serves(workload string) error })
	return c, !swaps && !isGeneral
}
