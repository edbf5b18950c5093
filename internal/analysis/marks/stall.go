package marks

// StalledGoroutine is the shape of a pause that stalls only one goroutine, so that its node can still answer.
const StalledGoroutine = "goroutine"

// Cut is the mode of a fault that ends a connection at one of its writes.
const Cut = "cut"
