// Package nats reproduces bugs in JetStream, using embedded servers of github.com/nats-io/nats-server v2.15.3.
package nats
