package admin

import (
	"errors"
	"net/http"
	"slices"
	"strings"
)

// OfflineDiskKey begins the keys of the alarms about further disks that have failed or hang.
const OfflineDiskKey = ReportedKey + "disk-offline/"

// GiveUpDisk replaces the replicas on a failed disk of the node that is asked, without waiting for
// reconciler.repair_after. The error says which replicas are left, and why.
type GiveUpDisk struct {
	Dir   string `json:"dir"`   // an entry of data_dirs, or a failed shard of the first
	Force bool   `json:"force"` // also those that may have the only copy of acknowledged records
}

func (m GiveUpDisk) check() error {
	if m.Dir == "" {
		return errors.New("dir: is missing; it is an entry of data_dirs, or a failed shard")
	}
	return nil
}

func giveUpDisk(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request GiveUpDisk
		if read(w, r, &request) {
			o.answer(w, r, request, nil, "the replicas of "+request.Dir+" are given up, and start anew on other disks")
		}
	}
}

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
