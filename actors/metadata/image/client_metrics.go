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
	if configs := altered(current, c); configs != nil {
		i.clientMetrics = i.clientMetrics.Set(name, configs)
	} else {
		i.clientMetrics = i.clientMetrics.Delete(name)
	}
	return ClientMetricsConfigured{Name: name}, nil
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
		if configs := configsFrom(one.GetConfigs()); configs != nil {
			i.clientMetrics = i.clientMetrics.Set(one.GetName(), configs)
		}
	}
}
