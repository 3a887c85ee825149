package broker

import (
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// configReporter returns the function that describes a node's settings for the admin API.
func configReporter(settings config.Config) func() admin.NodeConfig {
	return func() admin.NodeConfig {
		standalone := config.Default()
		_, _ = standalone.Complete() // The defaults are valid.
		known, defaults := config.Settings(), standalone.Values()
		described := admin.NodeConfig{NodeID: settings.NodeID}
		for i, value := range settings.Values() {
			one := admin.Setting{Key: value.Key, Value: value.Text, Changed: true}
			if i < len(known) { // The entries of lists follow, which have no defaults.
				one.Default, one.Help, one.Changed = known[i].Default, known[i].Help, value.Text != defaults[i].Text
			}
			if settings.GrowsWithCluster(value.Key) { // The field holds only a lower bound.
				one.Value, one.Changed = one.Default, false
			}
			described.Settings = append(described.Settings, one)
		}
		return described
	}
}
