package images

import "github.com/rashomon-io/rashomon/harness/cluster"

// Program returns a program that runs the chosen image or, if chosen is empty, the usual
// image or its local equivalent.
//
// Deprecated: Set [cluster.Program.Container] to the result of [Container].
func Program(usual, chosen string) cluster.Program {
	container := Container(usual, chosen)
	return cluster.Program{Image: container.Image, ImageOnly: container.Only, Equivalent: container.Equivalent}
}
