package agent

// Holder runs the process that keeps a node's namespaces alive, until it is killed.
// It exists for docker.Holder.
//
// Deprecated: Call [Serve], which runs this process when the command line asks for it.
func Holder(args []string) error { return hold(args) }
