package capability

import (
	"fmt"
	"slices"
	"strings"
)

// CheckPayloads returns an error unless workload is one of workloads and the codec's payloads have
// at most maxSize bytes. It helps the built-in clients implement harness.PayloadClient.
func CheckPayloads(workload string, codec interface{ Size() int }, maxSize int, workloads ...string) error {
	if !slices.Contains(workloads, workload) {
		return fmt.Errorf("this target supports a value size only with: %s", strings.Join(workloads, ", "))
	}
	if codec.Size() > maxSize {
		return fmt.Errorf("this target accepts values of at most %d bytes", maxSize)
	}
	return nil
}
