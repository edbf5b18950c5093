// Package zookeeper reproduces a loss of committed transactions in Apache ZooKeeper 3.8.0, using three unmodified
// servers. It needs Linux, java and strace, and takes the servers from CLASSPATH or, if that is empty, from Debian's
// libzookeeper-java and liblog4j1.2-java.
package zookeeper
