package marks

import "github.com/rashomon-io/rashomon/harness/history"

// Unsignaled counts, in the Inject event of a graceful stop, the nodes whose server was killed because the main process had not
// passed the stop signal on. It is recorded only if there were any. The event's Detail names the processes.
const Unsignaled history.Counter = "unsignaled"
