package assertions

import (
	"slices"
	"strings"
	"testing"
)

func TestStreamFindsAssertionAnywhere(t *testing.T) {
	const failed = "rashomon-assert always false [totals agree] 90"
	for before := maxLine - len(failed) - 2; before <= maxLine+2; before++ {
		for _, after := range []string{"", "\n", strings.Repeat(" ", 3*maxLine) + "\n"} {
			for _, size := range []int{7, 5 * maxLine} {
				stream := Stream{Tally: NewTally(nil, nil), Node: "n1"}
				for chunk := range slices.Chunk([]byte(strings.Repeat(".", before)+failed+after), size) {
					if _, err := stream.Write(chunk); err != nil {
						t.Fatal(err)
					}
				}
				stream.Flush()
				found, reasons := stream.Tally.Result()
				if len(found) != 1 || found[0].Failed != 1 || found[0].Details != "90" || len(reasons) > 0 {
					t.Fatalf("between %d and %d bytes, in writes of %d: %v, %q", before, len(after), size, found, reasons)
				}
			}
		}
	}
}
