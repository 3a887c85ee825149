// Package nodeapi is a client for the HTTP admin API of one node (package admin). That API has what the Kafka
// protocol lacks: the cluster status, the actor tree, membership changes and backups.
//
// The address and the API key come from the node's own configuration (New) or from the caller (At). A
// password or token is sent only over TLS or to an address of this machine. The command line and the console
// import the package.
//
// This package is not part of the supported API.
package nodeapi
