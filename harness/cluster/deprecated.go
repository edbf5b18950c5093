package cluster

import "cmp"

// withContainer returns p with its deprecated image fields copied to p.Container.
// Values that are already set in p.Container take precedence.
func (p Program) withContainer() Program {
	p.Container.Image = cmp.Or(p.Container.Image, p.Image)
	p.Container.Equivalent = cmp.Or(p.Container.Equivalent, p.Equivalent)
	p.Container.Only = p.Container.Only || p.ImageOnly
	return p
}
