package config

import (
	"strings"
	"time"
)

// Reconciler is the table [reconciler]: the settings of repair and balancing.
type Reconciler struct {
	AutomaticMoves string        `toml:"automatic_moves" scope:"cluster" is:"switch" stricter:"off," help:"on or off: whether replicas move without a command, for repair, racks, disks and balance; if it is not set, the command cluster automatic-moves decides, and a new cluster begins with on"`
	RepairAfter    time.Duration `toml:"repair_after" scope:"cluster" default:"15m" range:"1s.." stricter:"higher" help:"how long a node has to be unreachable before its replicas and its metadata vote are replaced"`
	DiskPercent    int32         `toml:"disk_percent" scope:"cluster" default:"80" range:"10..100" stricter:"none" help:"how full a disk may be, in percent, before replicas move to disks with room"`
	MovesPerNode   int32         `toml:"moves_per_node" scope:"cluster" default:"16" range:"1..10000" stricter:"none" help:"maximum number of moves that a node sends or receives at a time; balancing uses half of them"`
	MoveRate       Size          `toml:"move_rate" scope:"node" default:"0" range:"1KiB..,0,unlimited" help:"limit on the bytes per second that this node sends, and that it receives, for the moves of the reconciler. With 0 the rate rises with the backlog and yields to producers; unlimited leaves only limits.catchup_rate"`

	MaintenanceOnStop bool `toml:"maintenance_on_stop" scope:"node" default:"false" help:"whether an orderly stop puts this node into maintenance until it is back and has caught up; a node that stays away is repaired after twice repair_after; the packages and the Helm chart set it"`
}

// Automatic returns the meaning of AutomaticMoves, and false for set if it has none.
func (r *Reconciler) Automatic() (on, set bool) {
	switch strings.ToLower(strings.TrimSpace(r.AutomaticMoves)) {
	case "on", "true", "yes":
		return true, true
	case "off", "false", "no":
		return false, true
	}
	return false, false
}

func (v validator) reconciler(r *Reconciler) {
	if _, set := r.Automatic(); !set && r.AutomaticMoves != "" {
		v.oneOf("reconciler.automatic_moves", r.AutomaticMoves, []string{"on", "off"})
	}
	v.ranges("reconciler.")
}
