package anomaly

// An Omission marks consecutive items that a witness leaves out of a list in one of its
// operations, because the violation does not depend on them.
type Omission struct {
	// Operation is an index in the Witness.
	Operation int `json:"operation"`
	// In is "input" or "output".
	In string `json:"in"`
	// At is the path of indexes, in the value as the witness has it, to the position where the
	// items belong. [0] is the start of the value, and [1, 2, 0] the start of the list that a
	// transaction's second micro-operation read.
	At []int `json:"at"`
	// Count is the number of items. An entry of a log is two items, its offset and its value.
	Count int `json:"count"`
}
