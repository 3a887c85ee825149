package pages

import (
	"math"
	"slices"

	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// nodeLoad is a node with its throughput and the forecast for its disk.
type nodeLoad struct {
	nodeRow
	Load history.NodeSummary
}

func unknownLoad() history.NodeSummary {
	nan := math.NaN()
	return history.NodeSummary{
		Rates: history.Rates{BytesIn: nan, BytesOut: nan, RecordsIn: nan, RecordsOut: nan}, DiskGrowth: nan,
	}
}

func loadsOf(rows []nodeRow, summaries []history.NodeSummary) []nodeLoad {
	loads := make([]nodeLoad, len(rows))
	for i, row := range rows {
		loads[i] = nodeLoad{row, unknownLoad()}
		if at := slices.IndexFunc(summaries, func(s history.NodeSummary) bool { return s.ID == row.ID }); at >= 0 {
			loads[i].Load = summaries[at]
		}
	}
	return loads
}

// secondsUntilFull is infinite for a disk that lasts for over a year, and NaN if the growth is unknown.
func (n nodeLoad) secondsUntilFull() float64 {
	isFull := func(dir admin.DataDir) bool { return dir.Full }
	switch {
	case n.Status != nil && (n.Status.Disk.Full || slices.ContainsFunc(n.Status.Disks, isFull)):
		return 0
	case n.Load.FullIn > 0:
		return n.Load.FullIn.Seconds()
	case math.IsNaN(n.Load.DiskGrowth):
		return math.NaN()
	}
	return math.Inf(1)
}

// stateLabel is a short text with the class that colours it: good, odd, bad or none.
type stateLabel struct{ Text, Mood string }

// Forecast says when the disk will be full at its current growth.
func (n nodeLoad) Forecast() stateLabel {
	const day = 24 * 60 * 60
	switch seconds := n.secondsUntilFull(); {
	case math.IsNaN(seconds):
		return stateLabel{Text: unknown}
	case seconds == 0:
		return stateLabel{"full now", "bad"}
	case seconds < day:
		return stateLabel{lengthText(seconds), "bad"}
	case seconds < 7*day:
		return stateLabel{lengthText(seconds), "odd"}
	case math.IsInf(seconds, 1):
		return stateLabel{Text: "> 1 year"}
	default:
		return stateLabel{Text: lengthText(seconds)}
	}
}

// Fills reports whether the disk is expected to be full within a year.
func (n nodeLoad) Fills() bool { return n.secondsUntilFull() < math.Inf(1) }

// firstFull returns the node whose disk will be full first. If no disk is known to fill, it prefers a running
// node whose growth is unknown, so that the overview promises nothing for that disk.
func firstFull(loads []nodeLoad) nodeLoad {
	first, earliest := nodeLoad{Load: unknownLoad()}, math.Inf(1)
	for _, node := range loads {
		seconds := node.secondsUntilFull()
		if math.IsNaN(seconds) {
			seconds = math.MaxFloat64
		}
		if node.Alive && seconds <= earliest {
			first, earliest = node, seconds
		}
	}
	return first
}

func nodeLoadColumns() []column[nodeLoad] {
	return []column[nodeLoad]{
		numberColumn("id", "Node", func(n nodeLoad) int32 { return n.ID }).ascending().left().byDefault(),
		textColumn("state", "State", func(n nodeLoad) string { return n.State }),
		numberColumn("leaders", "Leaders", func(n nodeLoad) int { return n.Leaders }),
		numberColumn("replicas", "Replicas", func(n nodeLoad) int { return n.Replicas }),
		numberColumn("bytes-in", "In/s", func(n nodeLoad) float64 { return n.Load.BytesIn }),
		numberColumn("bytes-out", "Out/s", func(n nodeLoad) float64 { return n.Load.BytesOut }),
		optionalColumn("free", "Disk free", nodeLoad.FreeBytes).ascending(),
		numberColumn("full", "Full in", nodeLoad.secondsUntilFull).ascending(),
	}
}

// FreeBytes returns the free space on the node's disk, or nil if it is unknown.
func (n nodeLoad) FreeBytes() *int64 {
	if n.Status == nil || n.Status.Disk.TotalBytes == 0 {
		return nil
	}
	return &n.Status.Disk.FreeBytes
}
