// Package definitions has only tests. They state each guarantee and each anomaly as a program that
// tries every possibility, and compare the checker with these programs on generated histories.
// RASHOMON_HISTORIES sets how many histories each test generates.
//
// The definitions follow docs/reference/guarantees.md and the documentation of packages checker and anomaly.
// They share no code with the checker.
package definitions
