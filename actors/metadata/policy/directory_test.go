package policy

import (
	"testing"

	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

func TestANodeWithOtherRulesForTheDirectoryDoesNotAskIt(t *testing.T) {
	usual := settingfiles.Directory
	for key, change := range settingfiles.OtherDirectory {
		c := newCluster(t, usual, usual, usual)
		contains(t, c.admit(4, file{}), "ldap.url = 'URL'")
		if c.start(3, usual.With(change)); c.state(3).Closed(Directory) == "" || c.state(1).Closed(Directory) != "" {
			t.Errorf("%s: want the directory to be closed at node 3 alone", key)
		}
		if c.start(3, usual.With(file{"ldap.url": "ldaps://nearer"})); c.state(3).Closed(Directory) != "" {
			t.Errorf("another server: %s", c.state(3).Closed(Directory))
		}
	}
}

func TestANodeWithOtherRulesForKerberosTakesNoTickets(t *testing.T) {
	usual := settingfiles.Kerberos
	for key := range usual {
		c := newCluster(t, usual, usual, usual)
		if c.start(3, usual.With(file{key: ""})); c.state(3).Closed(Kerberos) == "" || c.state(1).Closed(Kerberos) != "" {
			t.Errorf("%s: want Kerberos to be closed at node 3 alone", key)
		}
	}
}
