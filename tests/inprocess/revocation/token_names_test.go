package revocation

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// Each token is that of ann, in the group staff. It connects before its name is taken, and again afterwards.
func TestATokenLosesANameThatBecomesSomebodyElses(t *testing.T) {
	password := func(name string) func(*cluster) { return func(c *cluster) { c.setPassword(name, "hers") } }
	role := func(name string) func(*cluster) { return func(c *cluster) { c.addMember(name, "bob") } }
	share := func(key string) func(*config.Config) {
		return func(c *config.Config) { c.ShareNames("issuer", key) }
	}
	prefixed := func(c *config.Config) { c.OAuth.UserPrefix, c.OAuth.GroupPrefix = "a/", "a/" }
	for name, test := range map[string]struct {
		change  func(*config.Config)
		take    func(*cluster)
		refused bool
	}{
		"a stored user":                  {share(config.GroupPrefixKey), password("ann"), true},
		"a stored role":                  {share(config.UserPrefixKey), role("staff"), true},
		"a shared user":                  {share(config.UserPrefixKey), password("ann"), false},
		"a shared role":                  {share(config.GroupPrefixKey), role("staff"), false},
		"a user without the prefix":      {prefixed, password("ann"), false},
		"a stored user with the prefix":  {prefixed, password("a/ann"), true},
		"a stored member in their group": {prefixed, role("a/staff"), false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				trust, sign := newIssuer(t)
				c := start(t, func(c *config.Config) { trust(c); test.change(c) })
				token, err := sign("staff")
				c.must(err)
				c.connect("ann", token.AsMechanism())
				if test.take(c); test.refused {
					c.wantConnected()
				} else {
					c.wantConnected("ann")
				}
				c.wantRefused(kgo.SASL(token.AsMechanism()), test.refused)
			})
		})
	}
}

func TestATokenGetsNoNameThatTheSettingsGiveToSomebodyElse(t *testing.T) {
	for name, test := range map[string]struct {
		change  func(*config.Config)
		refused bool
	}{
		"the user of a listener": {func(c *config.Config) {
			c.Listeners[0].SASL, c.Listeners[0].Users = []string{config.OAuthBearer, config.Plain}, "ann:hers"
		}, true},
		"a super user whom only a token can be": {func(c *config.Config) { c.Access.SuperUsers += ";User:ann" }, false},
		"a super user beside certificates": {func(c *config.Config) {
			c.Access.SuperUsers += ";User:ann"
			c.Registry.TLS = config.RegistryTLS{Cert: "unused", CA: "unused", Clients: config.CertificatesWelcome}
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				trust, sign := newIssuer(t)
				c := start(t, func(c *config.Config) { trust(c); test.change(c) })
				token, err := sign()
				c.must(err)
				c.wantRefused(kgo.SASL(token.AsMechanism()), test.refused)
			})
		})
	}
}

func (c *cluster) wantRefused(login kgo.Opt, want bool) {
	c.t.Helper()
	client := c.Client(c.t, kgo.SeedBrokers(address(1, 9094)), login)
	_, err := client.Request(c.ctx, kmsg.NewPtrMetadataRequest())
	if errors.Is(err, kerr.SaslAuthenticationFailed) != want || !want && err != nil {
		c.t.Errorf("a new login: got %v, want a refusal: %t", err, want)
	}
}

func (c *cluster) addMember(role, user string) {
	c.t.Helper()
	request, member := kmsg.NewPtrCreateACLsRequest(), acl.Member{Group: role, Principal: acl.UserPrefix + user}
	acl.MembersTag.Set(&request.UnknownTags, acl.MemberChange{Add: []acl.Member{member}})
	response, err := request.RequestWith(c.ctx, c.Client(c.t))
	c.must(err)
	c.must(kerr.ErrorForCode(response.Results[0].ErrorCode))
}
