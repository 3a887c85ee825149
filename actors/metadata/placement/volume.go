package placement

import "github.com/chronik-go/chronik/actors/kit/planted"

// This file decides what a disk has room for, for the moves between nodes and for those inside a node.
//
//	a disk that is fuller than             with the defaults   gets
//	Settings.DiskPercent less diskMargin   75 %                no replica for the sake of balance or space
//	Settings.DiskPercent                   80 %                relieved
//	its ceiling                            about 90 %          no replica, not even for a repair or a drain
//	all but its reserve                                        no records
//
// A repair that filled a disk up to its reserve would stop the writes to all replicas that were there before.

const (
	// diskMargin keeps a replica that has moved from having to move again soon. It is in percentage points.
	diskMargin = 5
	// negligible is the part of a disk below which a replica neither relieves it nor endangers it.
	negligible = 1e-5
)

// Disk is an entry of data_dirs with the space of its file system, in bytes. The zero value stands for an
// unknown disk.
type Disk struct {
	Total, Free int64
	Reserve     int64 // the part of Free that replicas must not use
	Replicas    int64 // what the replicas in this directory occupied when Free was measured

	Path       string `json:",omitempty"`
	FileSystem uint64 `json:",omitempty"` // is the same for directories that share their space; 0 if unknown
	Closed     bool   `json:",omitempty"` // it is cordoned or being drained
	Slow       bool   `json:",omitempty"` // it is much slower than the disks of the other nodes
	Freeing    int64  `json:",omitempty"` // what replicas may occupy that have just left, or are not open yet
}

// Percent returns how full the disk is, rounded up as by df, or -1 if that is unknown.
func (d Disk) Percent() int {
	if d.Total <= 0 {
		return -1
	}
	return int((100*(d.Total-d.Free) + d.Total - 1) / d.Total)
}

// volume is a file system with one Disk or several. It counts each replica with the size that it has once it
// is copied, and so reserves the bytes of the moves that are under way.
type volume struct {
	Disk          // the first one that is not closed, with the sums of all
	limit   int   // Settings.DiskPercent
	staying int64 // the replicas that are there when the moves are complete
	leaving int64 // the others, whose space is not free before
}

// newVolumes returns the volume of each disk.
func newVolumes(disks []Disk, limit int) []*volume {
	volumes := make([]*volume, len(disks))
	for at, disk := range disks {
		for _, earlier := range volumes[:at] {
			if disk.FileSystem != 0 && earlier.FileSystem == disk.FileSystem {
				volumes[at] = earlier
			}
		}
		v := volumes[at]
		if v == nil {
			volumes[at] = &volume{Disk: disk, limit: limit}
			continue
		}
		v.Replicas, v.Freeing = v.Replicas+disk.Replicas, v.Freeing+disk.Freeing
		if v.Closed && !disk.Closed {
			v.Closed, v.Path = false, disk.Path
		}
	}
	return volumes
}

// countUnassigned follows the counting of all replicas. Those that were measured but not counted are being
// deleted.
func (v *volume) countUnassigned() { v.leaving = max(v.leaving, v.Replicas-v.staying) }

// overhead returns the bytes in use that belong to no replica.
func (v *volume) overhead() int64 { return max(v.Total-v.Free-v.Replicas, 0) }

// peak returns the bytes in use if all replicas arrive before any leaves.
func (v *volume) peak() int64 {
	if planted.ReserveNoBytes {
		return v.Total - v.Free
	}
	return v.overhead() + v.staying + v.leaving
}

// percent returns how full the volume is when the moves are complete, with more bytes. It is 0 if unknown.
func (v *volume) percent(more int64) float64 {
	return v.percentOf(max(v.overhead()-v.Freeing, 0) + v.staying + more)
}

func (v *volume) percentOf(bytes int64) float64 {
	if v.Total == 0 {
		return 0
	}
	return 100 * float64(bytes) / float64(v.Total)
}

func (v *volume) tooFull() bool { return v.percent(0) > float64(v.limit) }

func (v *volume) notices(bytes int64) bool { return float64(bytes) > negligible*float64(v.Total) }

// fits reports whether the volume stays below its ceiling with more bytes. The ceiling is halfway between the
// limit and the reserve. If other files fill the volume beyond the limit, it is halfway from there.
func (v *volume) fits(bytes int64) bool {
	ceiling := v.Total - v.Reserve
	if v.notices(bytes) {
		ceiling = min(ceiling, (max(v.Total/100*int64(v.limit), v.overhead())+ceiling)/2)
	}
	return v.Total == 0 || v.peak()+bytes <= ceiling
}

// hasRoom reports whether the volume stays well below the limit with more bytes.
func (v *volume) hasRoom(bytes int64) bool {
	return v.percentOf(v.peak()+bytes) <= float64(v.limit-diskMargin) && v.fits(bytes)
}

// keepsLimit reports whether more bytes fit, and are not what takes the volume past the limit.
func (v *volume) keepsLimit(bytes int64) bool {
	limit := float64(v.limit)
	return v.fits(bytes) && (v.percentOf(v.peak()+bytes) <= limit || v.percentOf(v.peak()) > limit)
}

// tightness orders volumes for a replica that has to go somewhere. Lower is better.
func (v *volume) tightness(bytes int64) int {
	switch {
	case v.hasRoom(bytes):
		return 0
	case !v.fits(bytes):
		return doesNotFit
	case v.percentOf(v.peak()+bytes) <= float64(v.limit):
		return 1
	}
	return 2
}

// doesNotFit is the highest tightness.
const doesNotFit = 3
