package broker

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/memnet"
)

func TestAnEmbeddedNodeRefusesADirectory(t *testing.T) {
	o := optionsFor(memoryDisk(), memnet.New(), "a")
	o.Config.Access.ACLs = true
	o.Config.LDAP.URL, o.Config.LDAP.UserDN = "ldaps://127.0.0.1", "uid={user},dc=example"
	running, err := Start(bounded(t), o)
	if err == nil {
		stopNode(t, running)
	}
	if err == nil || !strings.Contains(err.Error(), "ldap.url needs chronik-server") {
		t.Errorf("got %v, want an error that names the setting", err)
	}
}
