package broker

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/actors/memnet"
)

func TestAnEmbeddedNodeRefusesABucketAtAzure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		options := optionsFor(memoryDisk(), network, "here")
		options.DialBucket = network.DialContext
		options.Config.Remote.URL, options.Config.Remote.SecretKey = "azblob://account/logs", "a2V5"
		running, err := Start(bounded(t), options)
		if err == nil {
			stopNode(t, running)
		}
		const want = "remote.url that begins with azblob:// needs chronik-server"
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	})
}
