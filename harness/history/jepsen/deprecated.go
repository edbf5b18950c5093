package jepsen

// commonBalance returns the value of Import.Balance.
func (o Options) commonBalance() int64 {
	initial, _, err := o.bank()
	if err != nil || initial.kind != integer {
		return 0
	}
	return initial.number
}
