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

// question is what GET /readyz wants to know beyond whether clients are served.
type question struct {
	// A full disk does not matter: a node that is taken out for it serves no consumers any more.
	withoutDisk bool // exclude=disk
	// The node has to have got what it missed while it was down: the next one may be stopped then.
	withCopies bool // include=copies
	// The status has to be free of problems. The answer names none of them, because the route is public.
	withCluster bool // include=cluster
}

// ask reads the parameters. Those that have other names change nothing, as ever.
func ask(parameters url.Values) (q question, err error) {
	known := map[string]map[string]*bool{
		"exclude": {"disk": &q.withoutDisk}, "include": {"copies": &q.withCopies, "cluster": &q.withCluster},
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
	caughtUp := new(atomic.Bool) // once and for all: later on a copy may lag for a moment
	return func(w http.ResponseWriter, r *http.Request) {
		asked, err := ask(r.URL.Query())
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		err = options.Ready()
		_, full := errors.AsType[*janitor.ShortageError](err)
		full = full && asked.withoutDisk
		if (err == nil || full) && asked.withCopies && !caughtUp.Load() {
			if missing := options.missing(); missing != nil {
				err, full = missing, false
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

// delaysRestart reports whether the status has a problem other than settings that differ between nodes.
func (o *Options) delaysRestart() bool {
	status := o.fullStatus()
	return len(status.Problems) > len(status.DriftProblems)
}

// leaderTime is how long after its start a node may not have heard yet that a partition has a leader.
const leaderTime = 30 * time.Second

// missing returns an error while this node lacks its vote, or its copies lack records that their leaders
// have. Of a partition without a leader nobody can tell, and it must not keep the node from being ready for
// ever.
func (o *Options) missing() error {
	if o.Cluster == nil {
		return nil
	}
	self, cluster, behind := o.Status(), o.Cluster(), 0
	if slices.ContainsFunc(cluster.Nodes, func(n NodeStatus) bool { return n.ID == self.NodeID && n.Voteless }) {
		return errors.New("the node has no vote on the metadata yet")
	}
	young := self.UptimeSeconds < leaderTime.Seconds()
	for _, one := range cluster.Unsettled {
		if slices.Contains(one.Replicas, self.NodeID) && !slices.Contains(one.InSync, self.NodeID) &&
			(one.Leader >= 0 || young) {
			behind++
		}
	}
	if behind == 0 {
		return nil
	}
	return fmt.Errorf("the node still gets records that it missed, of %d partitions or more", behind)
}
