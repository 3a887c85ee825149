package pages_test

import (
	"html"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

func TestAProgramIsOneClientWithItsConnectionsToAllNodes(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		for _, id := range []string{"checkout", stage.Hostile} {
			client := c.newClient(kgo.ClientID(id), kgo.SoftwareNameAndVersion("shop", "1.2"))
			for node := 1; node <= 3; node++ { // The connection to the seed broker is the fourth.
				_, err := client.Broker(node).Request(c.ctx, kmsg.NewPtrMetadataRequest())
				c.must(err)
			}
		}
		b := c.browse(2)
		b.displays("/", "Clients 2 with 8 connections")
		b.displays("/clients?q=CHECKOUT", "shop 1.2 1, 2, 3 4 ", "1 of 2 found")
		b.displays("/clients/connections?node=3", "2 of 8 connections")
		_, page := b.get("/clients?q=img")
		link := html.UnescapeString(between(page, `<th scope="row"><a href="`, `"`))
		b.displays(link, "4 of 8 connections", "&lt;img src=x")
	})
}
