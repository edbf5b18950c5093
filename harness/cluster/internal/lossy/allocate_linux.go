package lossy

import "golang.org/x/sys/unix"

// ParseAllocation returns the Allocation for the arguments of fallocate, or EOPNOTSUPP.
func ParseAllocation(mode int, at, length int64) (Allocation, error) {
	a := Allocation{From: at, To: at + length, KeepSize: mode&unix.FALLOC_FL_KEEP_SIZE != 0}
	switch mode &^ unix.FALLOC_FL_KEEP_SIZE {
	case 0:
		return a, nil
	case unix.FALLOC_FL_ZERO_RANGE:
		a.Zero = true
		return a, nil
	case unix.FALLOC_FL_PUNCH_HOLE:
		a.Zero, a.Punch = true, true
		if a.KeepSize {
			return a, nil
		}
	}
	return a, unix.EOPNOTSUPP
}
