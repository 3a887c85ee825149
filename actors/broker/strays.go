package broker

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/storage/partitionlog"
)

// countStrays counts the renamed directories of unknown partitions. They are counted on request, since
// operators remove them.
func (a *Actor) countStrays(dir string) {
	fsys := a.options.FS
	count := func() int {
		strays, err := partitionlog.Strays(fsys, dir)
		if err != nil {
			return 0 // disk errors are reported elsewhere
		}
		return strays
	}
	a.report.strays.Store(&count)
	a.options.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "chronik_stray_partitions",
		Help: "Renamed directories of unknown partitions, whose names end in -stray.",
	}, func() float64 { return float64(count()) }))
}
