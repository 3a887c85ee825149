package admin

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/storage/janitor"
)

// readinessQuery holds the parameters of GET /readyz.
type readinessQuery struct {
	// A full disk is ignored, because a node that is taken out of service for it would stop serving consumers
	// too.
	withoutDisk bool // exclude=disk
	// The node's replicas must have rejoined the ISR, so that a rolling restart can go on to the next node.
	withReplicas bool // include=copies
	// The status has to be free of problems. The response names none of them, because the route is public.
	withCluster bool // include=cluster
}

// parseReadinessQuery parses the parameters include and exclude, and ignores all others.
func parseReadinessQuery(parameters url.Values) (q readinessQuery, err error) {
	known := map[string]map[string]*bool{
		"exclude": {"disk": &q.withoutDisk}, "include": {"copies": &q.withReplicas, "cluster": &q.withCluster},
	}
	for name, wanted := range known {
		for _, value := range parameters[name] {
			if wanted[value] == nil {
				values := strings.Join(slices.Sorted(maps.Keys(wanted)), " or ")
				return q, fmt.Errorf("%s=%q is not known; there is %[1]s=%[3]s", name, value, values)
			}
			*wanted[value] = true
		}
	}
	return q, nil
}

func readyz(options Options) http.HandlerFunc {
	caughtUp := new(atomic.Bool) // It stays set, since a replica may lag briefly later on.
	return func(w http.ResponseWriter, r *http.Request) {
		asked, err := parseReadinessQuery(r.URL.Query())
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		err = options.Ready()
		_, full := errors.AsType[*janitor.ShortageError](err)
		full = full && asked.withoutDisk
		if (err == nil || full) && asked.withReplicas && !caughtUp.Load() {
			if lagging := options.checkCaughtUp(); lagging != nil {
				err, full = lagging, false
			} else {
				caughtUp.Store(true)
			}
		}
		if (err == nil || full) && asked.withCluster && options.delaysRestart() {
			err, full = errors.New("the cluster needs attention; cluster status says why"), false
		}
		switch {
		case err == nil:
			fmt.Fprintln(w, "ready")
		case full:
			fmt.Fprintln(w, "ready for consumers only:", err)
		default:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	}
}

func (o *Options) delaysRestart() bool {
	return slices.ContainsFunc(o.fullStatus().Alarms, func(alarm Alarm) bool { return !alarm.AllowsRestart })
}

// leaderTime is how long after its start a node may not have heard yet that a partition has a leader.
const leaderTime = 30 * time.Second

func (o *Options) checkCaughtUp() error {
	if o.Cluster == nil {
		return nil
	}
	return CheckCaughtUp(o.Status(), o.Cluster())
}

// CheckCaughtUp returns an error while a node is a learner of the metadata quorum, or has replicas outside
// the ISR. A leaderless partition counts only during leaderTime: nobody can tell whether its replica has
// caught up, and it must not keep the node unready for ever. Replicas that are moving to the node do not
// count, because their partitions have all their copies elsewhere.
func CheckCaughtUp(self Status, cluster ClusterStatus) error {
	behind := 0
	if slices.ContainsFunc(cluster.Nodes, func(n NodeStatus) bool { return n.ID == self.NodeID && n.Learner }) {
		return errors.New("the node has no vote on the metadata yet")
	}
	young := self.UptimeSeconds < leaderTime.Seconds()
	for _, one := range cluster.Unsettled {
		if slices.Contains(one.Replicas, self.NodeID) && !slices.Contains(one.InSync, self.NodeID) &&
			!slices.Contains(one.Adding, self.NodeID) && (one.Leader >= 0 || young) {
			behind++
		}
	}
	if behind == 0 {
		return nil
	}
	return fmt.Errorf("the node still gets records that it missed, of %s or more",
		counted(behind, "partition", "partitions"))
}
