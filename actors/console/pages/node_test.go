package pages_test

import (
	"testing"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

func TestANodeShowsItsOwnConfigurationWithoutSecrets(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 6)
		b := c.browse(1).as(stage.Admin, stage.Password)
		b.displays("/nodes/2", "State up Leaders 2 Replicas 6", "node-2:9092")
		b.displays("/nodes/2/config", consoleAddress(2))
		b.displays("/nodes/2/config?q=offsets_partitions", " 4 50 yes")
		b.displays("/nodes/2/config?q=peer_secret", "(set) not set yes")
		b.displays("/nodes/2/config?q=first_user", "(set) not set yes")
		b.displays("/nodes/9", "The cluster has no node 9.")
	})
}
