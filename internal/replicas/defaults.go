package replicas

// Full is the largest default of the replication factors.
const Full = 3

// Factor returns the default replication factor for a number of nodes.
func Factor(nodes int) int { return min(max(nodes, 1), Full) }

// MinInsync returns the default of min.insync.replicas for a replication factor. With three replicas one may
// fail, and every acknowledged record is still on two disks.
func MinInsync(factor int) int {
	if factor < Full {
		return 1
	}
	return 2
}
