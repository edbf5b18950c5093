// Package hunts runs default hunts for the benchmarks that count found bugs, and measures their processor time.
package hunts
