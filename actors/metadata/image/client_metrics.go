package image

import (
	"github.com/benbjohnson/immutable"

	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// ClientMetrics holds the configs of each client metrics subscription (KIP-714), by its name.
type ClientMetrics = *immutable.SortedMap[string, Configs]

// ClientMetrics returns the client metrics subscriptions. The pointer stays the same until a subscription
// changes.
func (i *Image) ClientMetrics() ClientMetrics { return i.clientMetrics }

func (i *Image) alterClientMetrics(c *metadatapb.AlterConfig) (Event, error) {
	name := c.GetClientMetrics()
	current, _ := i.clientMetrics.Get(name)
	i.putClientMetrics(name, altered(current, c))
	return ClientMetricsConfigured{Name: name}, nil
}

// putClientMetrics replaces the configs of a subscription. nil removes it.
func (i *Image) putClientMetrics(name string, configs Configs) {
	current, _ := i.clientMetrics.Get(name)
	before, after := subscriptionFootprint(name, current), subscriptionFootprint(name, configs)
	recharge(&i.configFootprints.clientMetrics, before, after)
	if configs != nil {
		i.clientMetrics = i.clientMetrics.Set(name, configs)
	} else {
		i.clientMetrics = i.clientMetrics.Delete(name)
	}
}

func (i *Image) clientMetricsTo() []*metadatapb.ClientMetrics {
	var stored []*metadatapb.ClientMetrics
	for all := i.clientMetrics.Iterator(); !all.Done(); {
		name, configs, _ := all.Next()
		stored = append(stored, &metadatapb.ClientMetrics{Name: name, Configs: configsTo(configs)})
	}
	return stored
}

func (i *Image) restoreClientMetrics(stored []*metadatapb.ClientMetrics) {
	for _, one := range stored {
		i.putClientMetrics(one.GetName(), configsFrom(one.GetConfigs()))
	}
}
