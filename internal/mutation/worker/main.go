// Command worker hunts one target. The benchmark builds it with the edited libraries.
package main

func main() { _ = targets }
