package broker

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/memnet"
)

func TestAnEmbeddedNodeRefusesAKeyFile(t *testing.T) {
	options := optionsFor(memoryDisk(), memnet.New(), "node")
	options.Config.Remote.URL, options.Config.Remote.AgeKeyFile = "/bucket", "/key"
	running, err := Start(bounded(t), options)
	if err == nil {
		stopNode(t, running)
	}
	if err == nil || !strings.Contains(err.Error(), "remote.age_key_file needs chronik-server") {
		t.Errorf("got %v, want the setting to be refused by name", err)
	}
}
