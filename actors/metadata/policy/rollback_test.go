package policy

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

func TestOlderVersionsRefuseAPolicyThatTheFilesAloneDoNotKeep(t *testing.T) {
	for name, test := range map[string]struct {
		step    func(*cluster)
		refused bool
	}{
		"a changed file":      {func(c *cluster) { c.start(1, file{"log.retention_time": "30d"}) }, false},
		"a harmless command":  {func(c *cluster) { c.change(Change{Key: "reconciler.disk_percent", Value: "70"}) }, false},
		"inherited retention": {func(c *cluster) { c.start(1, nil) }, true},
		"ACLs by a command":   {func(c *cluster) { c.change(Change{Key: keyACLs, Value: "true"}) }, true},
	} {
		c := newCluster(t, file{"log.retention_time": "90d"})
		if test.step(c); c.image.Format() >= image.PolicyFormat != test.refused {
			t.Errorf("%s: got the format %d", name, c.image.Format())
		}
	}
}

func TestOlderVersionsRefuseAPolicyThatOverrulesOneFile(t *testing.T) {
	issuer := settingfiles.Issuer("/keys")
	for _, test := range []struct{ all, third file }{
		{nil, file{"log.retention_time": "1h"}},
		{file{"admin.api_key": "the-key-of-all-nodes"}, nil},
		{issuer.With(file{"oauth.user_prefix": "staff/"}), issuer},
	} {
		c := newCluster(t, test.all, test.all, test.all)
		before := c.image.Format()
		if c.start(3, test.third); before >= image.PolicyFormat || c.image.Format() < image.PolicyFormat {
			t.Errorf("%v: got the formats %d and %d", test, before, c.image.Format())
		}
	}
}
