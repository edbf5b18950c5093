// Package lockstep runs a simulated program as a process of the operating system.
//
// The program is built with the edits in patch/programedits.go, and runs only while the harness waits
// for it; see package protocol. Its system calls go to package kernel, as those of a simulated
// Program.Main do. To the rest of the simulation, a program is one more goroutine.
package lockstep
