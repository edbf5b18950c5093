package cluster

// EvidenceSuffix marks a file as evidence: a record that a node keeps for the checker, such as a
// trace, and does not depend on itself. Files directly in Place.Data whose names end in this
// suffix behave as if they were on a second, reliable disk. Disk faults do not affect them,
// DiskActivity does not count them, and syncing them makes nothing else durable. They cannot be
// renamed or linked.
const EvidenceSuffix = ".rashomon-evidence"
