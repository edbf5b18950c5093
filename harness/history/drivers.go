package history

// DriverRun is the kind of an operation that is one run of a driver: a command or function with which a system's own
// tests load or check it. Its key is the driver's name.
const DriverRun Kind = "driver-run"

// Driven says what part drivers had in a trial. It is empty if there were none.
type Driven string

// The parts of drivers.
const (
	DrivenAlone  Driven = "alone"  // there were no clients
	DrivenBeside Driven = "beside" // they ran beside the workload's clients
)
