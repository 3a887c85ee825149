package pages

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/show"
)

func planMaintenance(v *pageRequest) (*plan, error) {
	id, err := v.nodeInForm()
	if err != nil {
		return nil, err
	}
	return &plan{
		Title: fmt.Sprintf("Start the maintenance of node %d?", id), Button: "Start maintenance",
		Sentences: []string{
			"Its leaders move to other nodes. It goes on leading the partitions that no other node can lead.",
			"Its replicas stay, and are not replaced however long it is down, until the maintenance is ended.",
		},
	}, nil
}

func setMaintenance(on bool) func(*pageRequest) (flash, to string, err error) {
	return func(v *pageRequest) (flash, to string, err error) {
		id, err := v.nodeInForm()
		if err != nil {
			return "", "", err
		}
		return v.submit(admin.Maintenance{ID: &id, On: &on})
	}
}

func cancelRemoval(v *pageRequest) (flash, to string, err error) {
	id, err := v.nodeInForm()
	if err != nil {
		return "", "", err
	}
	return v.submit(admin.CancelRemoval{ID: id})
}

func planAutomaticOn(v *pageRequest) (*plan, error) {
	held := "The plan cannot be read now, so it is not known which moves will start."
	if current, err := v.node(v.host.NodeID).Plan(v.ctx); err == nil {
		held = show.Counted(current.Held, "move is", "moves are") + " held now, and will start."
	}
	return &plan{
		Title: "Turn automatic moves on?", Button: "Turn on",
		Sentences: []string{
			"Replicas then move without a command: off failed nodes and full disks, across racks, and for balance.",
			held,
		},
	}, nil
}

func planAutomaticOff(*pageRequest) (*plan, error) {
	return &plan{
		Title: "Turn automatic moves off?", Button: "Turn off",
		Sentences: []string{
			"The replicas of a failed node are then not replaced, and a new node gets no existing replicas.",
			"Running moves and removals go on.",
		},
	}, nil
}

func setAutomaticMoves(on bool) func(*pageRequest) (flash, to string, err error) {
	return func(v *pageRequest) (flash, to string, err error) {
		return v.submit(admin.AutomaticMoves{On: &on})
	}
}
