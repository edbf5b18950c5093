//go:build !race

package sim

// protectRaceDetector does nothing in a build without the race detector.
func protectRaceDetector() (restore func()) { return func() {} }
