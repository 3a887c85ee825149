package config

import (
	"net"
	"strconv"
	"strings"
)

// Kubernetes is the table [kubernetes], which the Helm chart sets.
type Kubernetes struct {
	PodAddress string `toml:"pod_address" scope:"node" help:"Raft address of the pods of the StatefulSet, with {id} for the node id; whoever may connect as a node can then add and remove these nodes with kubernetes scale"`
	ZoneFile   string `toml:"zone_file" scope:"node" is:"path" help:"file that kubernetes zone has written; chronik-server start takes the rack from it, unless rack is set"`
}

// RaftAddress returns the Raft address of the pod with a node id.
func (k Kubernetes) RaftAddress(node int32) string {
	return strings.ReplaceAll(k.PodAddress, "{id}", strconv.Itoa(int(node)))
}

func (v validator) kubernetes(k Kubernetes) {
	_, _, err := net.SplitHostPort(k.RaftAddress(1))
	if k.PodAddress != "" && (err != nil || !strings.Contains(k.PodAddress, "{id}")) {
		v.found.add("", "kubernetes.pod_address", "has to be a HOST:PORT that contains {id}")
	}
}
