package broker

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
)

func (a *Actor) reconcilerSpec(c *kit.Context) kit.Spec {
	settings, space := &a.options.Config.Reconciler, a.storage.Space
	options := reconciler.Options{
		NodeID: a.options.Config.NodeID, Image: a.current.Image, Controller: a.current.Controller,
		Peers: a.cluster.peers, Table: a.table, Leaders: a.leaders, Latest: &a.report.plan,
		Disk: func() placement.Disk {
			_, disk, err := space.Describe()
			if err != nil { // the janitor reports the error
				return placement.Disk{}
			}
			// Without the reserved blocks, the percentage is the one that df prints.
			return placement.Disk{Total: disk.Total - disk.Reserved, Free: disk.Free, Reserve: space.Needed()}
		},
		Metadata: c.Self().Child(nameMetadata), Partitions: c.Self().Child(namePartitions),
		Raft: c.Self().Child(nameRaft),
		Settings: placement.Settings{
			RepairAfter: settings.RepairAfter, DiskPercent: int(settings.DiskPercent),
			MovesPerNode: int(settings.MovesPerNode),
		},
		MoveRate: int64(settings.MoveRate), Log: a.options.Log,
	}
	if on, set := settings.Automatic(); on {
		options.Automatic = image.MovesOn
	} else if set {
		options.Automatic = image.MovesOff
	}
	return reconciler.Spec(options)
}
