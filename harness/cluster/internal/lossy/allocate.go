package lossy

// An Allocation is a call of fallocate. The rules are those of fallocate(2).
type Allocation struct {
	From, To int64
	// KeepSize leaves the length as it is, also if the range goes beyond it.
	KeepSize bool
	// Zero replaces the data in the range with zeros.
	Zero bool
	// Punch frees the whole blocks in the range instead of reserving them. It needs KeepSize and Zero.
	Punch bool
}

// Allocate implements fallocate. Later writes to reserved blocks succeed on a full disk.
func (f *File) Allocate(a Allocation) error {
	if err := f.disk.CheckWrite(); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	c, fault := f.content, f.disk.activeFault()
	touched, whole := spanOf(a.From, a.To), span{blocksIn(a.From), a.To / block}
	missing := c.layout.allocated.gaps(touched).count()
	if !a.Punch && !fault.take(missing) {
		return f.disk.noSpace()
	}
	kind := attributes
	if a.Zero || missing > 0 || !a.KeepSize && a.To > c.length {
		kind = extents
	}
	defer f.disk.changedInode(f.id, kind)
	if a.Zero {
		if err := c.zero(a.From, a.To); err != nil {
			return err
		}
		c.layout.written.remove(whole)
	}
	if a.Punch {
		fault.release(c.layout.free(whole))
		return nil
	}
	c.layout.allocated.add(touched)
	if a.KeepSize || a.To <= c.length {
		return nil
	}
	return c.Resize(a.To)
}

// zero overwrites a range with zeros, as far as it is within the file. It skips blocks without data.
func (c *Content) zero(from, to int64) error {
	c.meter.Wrote(0)
	for _, part := range c.layout.written.within(spanOf(from, to)) {
		start, end := max(from, part.start*block), min(to, part.end*block, c.extent())
		for ; start < end; start += bulk {
			if err := c.touch(start, min(end, start+bulk), true); err != nil {
				return err
			}
			if _, err := c.store.WriteAt(c.scratch(int(min(end-start, bulk))), start); err != nil {
				return err
			}
		}
	}
	return nil
}
