package fusedisk

// PlantPanic makes the server panic when a process opens a file.
func (d *Disk) PlantPanic() { d.faults = nil }
