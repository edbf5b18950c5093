// Package programs tests and measures the simulation of programs that are not Go packages, through the command.
package programs
