// Package published reproduces bugs and weaknesses that others have published, on the real systems and in real time.
// It needs Docker, and the images that "rashomon images" builds.
//
//	go test ./benchmarks/published -bench . -benchtime 1x -timeout 0
package published
