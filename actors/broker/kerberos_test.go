package broker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
)

func TestAnEmbeddedNodeRefusesKerberosByName(t *testing.T) {
	o := optionsFor(memoryDisk(), memnet.New(), "here")
	o.Config.Listeners = []config.Listener{{Name: "in", Bind: "here:9094", SASL: []string{config.GSSAPI}}}
	o.Config.Kerberos.Keytab = "node.keytab"
	if _, err := Start(bounded(t), o); !strings.Contains(fmt.Sprint(err), "kerberos.keytab needs chronik-server") {
		t.Errorf("got %v", err)
	}
}
