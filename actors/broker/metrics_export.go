package broker

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
)

// exported is a collector that exposes a node's registry in the host's registry. Its descriptors are fixed
// when it is created, because Unregister finds a collector by its descriptors.
type exported struct {
	registry *prometheus.Registry
	descs    map[*prometheus.Desc]struct{}
}

// export registers the node's metrics with the host's registry. Calling end unregisters them.
func export(registry *prometheus.Registry, host prometheus.Registerer, node int32) (end func(), err error) {
	one := &exported{registry: registry, descs: make(map[*prometheus.Desc]struct{})}
	descs := make(chan *prometheus.Desc)
	go func() {
		defer close(descs)
		registry.Describe(descs)
	}()
	for desc := range descs {
		one.descs[desc] = struct{}{}
	}
	labelled := prometheus.WrapRegistererWith(prometheus.Labels{"node_id": strconv.Itoa(int(node))}, host)
	if err := labelled.Register(one); err != nil {
		return nil, err
	}
	return func() { labelled.Unregister(one) }, nil
}

// Describe implements prometheus.Collector.
func (e *exported) Describe(to chan<- *prometheus.Desc) {
	for desc := range e.descs {
		to <- desc
	}
}

// Collect implements prometheus.Collector.
func (e *exported) Collect(to chan<- prometheus.Metric) {
	metrics := make(chan prometheus.Metric)
	go func() {
		defer close(metrics)
		e.registry.Collect(metrics)
	}()
	for one := range metrics {
		if _, described := e.descs[one.Desc()]; described {
			to <- one
		}
	}
}
