package admin

import (
	"slices"
	"strings"
)

// OfflineDiskKey begins the keys of the alarms about further disks that have failed or hang.
const OfflineDiskKey = ReportedKey + "disk-offline/"

// findOfflineDisks adds the offline disks of a node, and returns them as the causes of its offline replicas.
func (d *diagnosis) findOfflineDisks(f Findings) (causes []*Alarm) {
	for _, reported := range f.Alarms {
		if strings.HasPrefix(reported.Key, OfflineDiskKey) && reported.Cost.rank() >= 0 {
			reported.Consequences = slices.Clone(reported.Consequences)
			causes = append(causes, d.add(reported))
		}
	}
	return causes
}
