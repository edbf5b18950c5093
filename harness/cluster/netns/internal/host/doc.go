// Package host runs a process as PID 1 of a set of Linux namespaces, and lets the harness configure
// the network, start programs and create sockets there.
//
// A Go program cannot join a user namespace, because it has threads. It therefore asks a process that
// was started inside. The two share a packet socket. Each packet carries the descriptor of a new stream,
// on which one request and its replies are exchanged in JSON, followed by the files for that request.
// When the packet socket closes, the host kills its processes and exits.
package host
