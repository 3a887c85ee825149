package config

import (
	"math"

	"github.com/chronik-go/chronik/internal/replicas"
)

// replicationDefaults has the values that Complete has filled in, and 0 for those that were configured.
type replicationDefaults struct {
	factor, minInsync int16
	offsets, state    int32
}

// maxReplication returns the largest valid replication factor. Only [[peers]] tells the size of a cluster.
func (c *Config) maxReplication() int {
	if c.Join != "" || len(c.Peers) == 0 && c.Bind.Raft != "" {
		return math.MaxInt16
	}
	return max(1, len(c.Peers))
}

func (c *Config) completeReplication() {
	nodes, filled := replicas.Factor(len(c.Peers)), &c.replicationDefaults
	if c.ReplicationFactor == 0 {
		filled.factor = int16(replicas.Factor(max(nodes, min(int(c.MinInsyncReplicas), c.maxReplication()))))
		c.ReplicationFactor = filled.factor
	}
	if c.Groups.OffsetsReplication == 0 {
		c.Groups.OffsetsReplication, filled.offsets = int32(nodes), int32(nodes)
	}
	if c.Transactions.StateReplication == 0 {
		c.Transactions.StateReplication, filled.state = int32(nodes), int32(nodes)
	}
	if c.MinInsyncReplicas == 0 {
		filled.minInsync = int16(replicas.MinInsync(int(c.ReplicationFactor)))
		c.MinInsyncReplicas = filled.minInsync
	}
}

// GrowsWithCluster reports whether the replication setting with a key, such as "replication_factor", has a
// default that rises when nodes join. Complete knows only [[peers]], so the field then has a lower bound.
func (c *Config) GrowsWithCluster(key string) bool {
	if c.Bind.Raft == "" || len(c.Peers) >= replicas.Full {
		return false
	}
	value, filled, is := c.replicationSetting(key)
	return is && value == filled
}

// DefaultsMinInsync reports whether this is a node of a cluster and min_insync_replicas is not configured.
func (c *Config) DefaultsMinInsync() bool {
	return c.Bind.Raft != "" && c.MinInsyncReplicas == c.replicationDefaults.minInsync
}

// replicationSetting returns the value of a replication setting, and the default that Complete has filled in.
func (c *Config) replicationSetting(key string) (value, filled int32, is bool) {
	switch defaults := c.replicationDefaults; key {
	case "replication_factor":
		return int32(c.ReplicationFactor), int32(defaults.factor), true
	case "min_insync_replicas":
		return int32(c.MinInsyncReplicas), int32(defaults.minInsync), true
	case "groups.offsets_replication_factor":
		return c.Groups.OffsetsReplication, defaults.offsets, true
	case "transactions.state_replication_factor":
		return c.Transactions.StateReplication, defaults.state, true
	}
	return 0, 0, false
}
