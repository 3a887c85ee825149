// Package nodeapi asks the HTTP listener of one node, for what Kafka's protocol does not have: the state of
// the cluster, the tree of actors, changes of the list of nodes. Address and key are those of the node's own
// configuration, or are given. A password or token is sent only over TLS or within this machine.
// Imported by commands and cmd.
package nodeapi
