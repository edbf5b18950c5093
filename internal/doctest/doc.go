// Package doctest holds the tests of the documentation. They check the links, compile the Go
// snippets, compare the commands with the help, and run the tutorial and the samples.
package doctest
