package broker

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/downgrade"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// With reconciler.maintenance_on_stop, a node is in maintenance from its controlled shutdown until it has
// caught up after the next start. The node asks for both changes itself, since the script of a package and
// the hook of a pod have no credentials, and do not run when the node returns.

// maintenanceTime bounds the wait for the controller, and is the pause between two checks.
const maintenanceTime = time.Second

// maintenanceBegun is the controller's answer to beginMaintenance.
type maintenanceBegun struct{ err error }

// checkMaintenance is the timer message that ends the maintenance if the node has caught up.
type checkMaintenance struct{}

// beginMaintenance is step 0 of a controlled shutdown. It never raises the metadata format, because the node
// may be stopping for a rollback to its older version.
func (a *Actor) beginMaintenance(c *kit.Context) {
	i, self := a.node.current.Image(), c.Self()
	wanted := a.node.options.Config.Reconciler.MaintenanceOnStop && len(i.Brokers()) > 1
	if !wanted || downgrade.RaisesOldest(i.Format(), image.PlacementFormat) {
		a.transferLeaderships(c)
		return
	}
	within := min(maintenanceTime, a.stopping.Within/8)
	a.submitMaintenance(c, true, within, func(err error) { self.Tell(maintenanceBegun{err}) })
}

func (a *Actor) onMaintenanceBegun(c *kit.Context, m maintenanceBegun) {
	if m.err != nil {
		c.Log().Info().Err(m.err).Msg("stopping without maintenance, which the controller has not confirmed")
	}
	if a.stopping != nil && a.draining {
		a.transferLeaderships(c)
	}
}

// awaitsEndOfMaintenance ignores the setting, which may have been turned off during the restart.
func (a *Actor) awaitsEndOfMaintenance() bool {
	own := a.node.current.Image().Broker(a.node.options.Config.NodeID)
	return own != nil && own.ForRestart && a.phase <= serving
}

// watchMaintenance schedules the next check, if one is needed.
func (a *Actor) watchMaintenance(c *kit.Context) {
	if !a.checksMaintenance && a.awaitsEndOfMaintenance() {
		a.checksMaintenance = true
		c.After(maintenanceTime, checkMaintenance{})
	}
}

// onCheckMaintenance waits for at most reconciler.repair_after, so that one replica which never catches up
// does not keep the node from leading all others.
func (a *Actor) onCheckMaintenance(c *kit.Context) {
	a.checksMaintenance = false
	a.watchMaintenance(c)
	if a.phase != serving || !a.awaitsEndOfMaintenance() {
		return
	}
	overdue := c.Now().Sub(a.node.report.Begun) >= a.node.policy.Config().Reconciler.RepairAfter
	if overdue || admin.CheckCaughtUp(a.node.report.Status(), a.node.report.Cluster()) == nil {
		a.submitMaintenance(c, false, maintenanceTime, func(error) {}) // The next check repeats a failed request.
	}
}

// submitMaintenance calls done on the goroutine of another actor.
func (a *Actor) submitMaintenance(c *kit.Context, on bool, within time.Duration, done func(error)) {
	c.Self().Child(nameMetadata).Tell(metadata.Submit{
		Request: controller.SetMaintenance{Broker: a.node.options.Config.NodeID, On: on, ForRestart: true},
		Timeout: within,
		ReplyTo: kit.AddressFor("maintenance", func(message any) {
			if submitted, is := message.(metadata.Submitted); is {
				done(submitted.Err)
			}
		}),
	})
}
