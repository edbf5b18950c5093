// Package tracer runs unmodified linux/amd64 programs in the simulation.
//
// A seccomp filter stops each system call under ptrace, and only one thread runs at a time. The real kernel provides memory and
// contexts of execution, and nothing else: a program has no real descriptor, signal handler or child. This package implements
// processes, threads, signals, timers, pipes and polling. It passes calls on files and sockets to package kernel.
package tracer
