package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/events"
)

// observeShares is called every round. It has the jobs of each queue counted, also while no worker runs, and
// collects the problems of share groups in the partitions that this node leads.
func (r *Reporter) observeShares() {
	var problems map[string]string // one text for each cause
	note := func(key, text string) {
		if problems == nil {
			problems = map[string]string{}
		}
		if before, known := problems[key]; !known || text < before {
			problems[key] = text
		}
	}
	r.Table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica == nil || !replica.Leadership().Ready {
				continue
			}
			r.startQueues(replica)
			if replica.RetentionWaits() {
				note("retention/"+topic.Name, "retention waits for unfinished jobs in the queue "+topic.Name)
			}
			for group, status := range replica.ShareStatuses {
				if status.Problem != "" {
					note("jobs/"+topic.Name+"/"+group, fmt.Sprintf("share group %s cannot finish records of %s: %s",
						group, replica.Name(), status.Problem))
				}
			}
		}
		return true
	})
	var alarms []admin.Alarm
	for _, key := range slices.Sorted(maps.Keys(problems)) {
		kind := events.UnfinishedJobs
		if strings.HasPrefix(key, "retention/") {
			kind = events.RetentionWaits
		}
		alarms = append(alarms, admin.AlarmOf(kind, r.Node).Saying(admin.ReportedKey+key, problems[key]))
	}
	r.shareAlarms.Store(&alarms)
}

// startQueues starts the share-partitions of a queue that do not run, or have not seen its latest configs. A
// topic that is being copied is left alone, since its groups work in another cluster.
func (r *Reporter) startQueues(replica *partition.Replica) {
	config := replica.Config()
	if config.Queue == nil || config.RestorePending || config.Copy.IsFrozen() || config.Copy.Follows() ||
		config.Copy.Is(image.Importing, image.Sealed) {
		return
	}
	for _, group := range config.Queue.Groups {
		if status := replica.ShareStatus(group); status == nil || status.Config != config {
			r.StartQueue(replica, group)
		}
	}
}
