// Package replicas has the defaults of replication. A node's file, the policy of the cluster and the broker
// configs apply them, each with the number of nodes that it knows.
package replicas
