package broker

import (
	"time"

	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// restartMaintenance keeps a node with reconciler.maintenance_on_stop in maintenance from its controlled
// shutdown until it has caught up after the next start. The node asks for both changes itself, since the
// script of a package and the hook of a pod have no credentials, and do not run when the node returns.
type restartMaintenance struct {
	view   *clusterView
	report *report.Reporter
}

// maintenanceTime bounds the wait for the controller.
const maintenanceTime = time.Second

// maintenanceBegun is the controller's answer to begin.
type maintenanceBegun struct{ err error }

// begin is step 0 of a controlled shutdown, and reports whether a maintenanceBegun follows.
func (m *restartMaintenance) begin(c *kit.Context, within time.Duration) bool {
	i, self := m.view.current.Image(), c.Self()
	if len(i.Brokers()) <= 1 {
		return false
	}
	m.submit(c, true, min(maintenanceTime, within), func(err error) { self.Tell(maintenanceBegun{err}) })
	return true
}

// maybeEnd runs at each tick of a node that serves. It ignores the setting, which may have been turned off
// during the restart. It waits for at most reconciler.repair_after, so that one replica which never catches
// up does not keep the node from leading all others.
func (m *restartMaintenance) maybeEnd(c *kit.Context) {
	if own := m.view.current.Image().Broker(m.view.self); own == nil || !own.ForRestart {
		return
	}
	overdue := c.Now().Sub(m.report.Begun) >= m.view.policy.Config().Reconciler.RepairAfter
	if overdue || admin.CheckCaughtUp(m.report.Status(), m.report.Cluster()) == nil {
		m.submit(c, false, maintenanceTime, func(error) {}) // The next tick repeats a failed request.
	}
}

// submit calls done on the goroutine of another actor.
func (m *restartMaintenance) submit(c *kit.Context, on bool, within time.Duration, done func(error)) {
	metadata.Call(c.Self().Child(nameMetadata), 0, metadata.Submit{
		Request: controller.SetMaintenance{Broker: m.view.self, On: on, ForRestart: true},
		Timeout: within,
		ReplyTo: kit.AddressFor("maintenance", func(message any) {
			if submitted, is := message.(metadata.Submitted); is {
				done(submitted.Err)
			}
		}),
	})
}
