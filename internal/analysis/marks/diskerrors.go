package marks

import "github.com/rashomon-io/rashomon/harness/history"

// DiskErrors is the counter of a Crash event for those of the node's last lines that report an error of its disk.
const DiskErrors history.Counter = "disk_errors"
