package timespan

import (
	"fmt"
	"time"
)

// InSeconds is a time: "3.210 s".
func InSeconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }
