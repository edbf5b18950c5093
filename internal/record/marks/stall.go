package marks

// StalledGoroutine is the shape of a pause that stalls only one goroutine, so that its node can still answer.
const StalledGoroutine = "goroutine"
