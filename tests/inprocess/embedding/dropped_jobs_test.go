package embedding

import (
	"testing"
	"testing/synctest"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// The pool never sees these jobs, so only the node can report them.
func TestJobsWhoseDeliveriesAreAllLostAreLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log testcluster.Log
		var faults requestfault.Set
		p := startCluster(t, 1, broker.WithRequestFaults(&faults), broker.WithLogger(zerolog.New(&log)))[0]
		p.sendNumbers("orders", 0, 1)
		_, err := faults.Add(requestfault.Fault{Key: kmsg.ShareFetch, Action: requestfault.DropResponse, Times: -1})
		must(t, err)
		p.system.Root.Spawn(broker.Workers(p.kafka, broker.WorkerOptions{
			Name: "mail", Topics: []string{"orders"}, AllowDropping: true, Worker: actor.PropsFromFunc(func(actor.Context) {}),
		}))
		eventually(t, "the node logs the job", func() bool {
			return log.Has(`"level":"warn"`, "delivery limit", `"group":"mail"`, `"first_offset":0,"records":1`)
		})
	})
}
