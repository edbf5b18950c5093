package agent

import (
	"fmt"
	"testing"
)

func TestParseListeners(t *testing.T) {
	const table = `  sl  local_address rem_address   st tx_queue rx_queue
   0: 0100007F:1F90 00000000:0000 0A 00000000:00000000
   1: 020012AC:1B58 030012AC:9C40 01 00000000:00000000
   2: 00000000000000000000000000000000:0050 00000000000000000000000000000000:0000 0A 00000000:00000000
   3: 0000000000000000FFFF00000100007F:0051 00000000000000000000000000000000:0000 0A 00000000:00000000
   4: nonsense 00000000:0000 0A
`
	if got, want := fmt.Sprint(parseListeners(table)), "[127.0.0.1:8080 [::]:80 127.0.0.1:81]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
