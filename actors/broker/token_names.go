package broker

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/request"
)

// tokenNames keeps the tokens of an issuer from the names that mean somebody else in this cluster. Any
// goroutine may use it.
type tokenNames struct {
	own           *config.Config // Only the node's own settings tell an empty prefix from none.
	view          *clusterView
	listenerUsers *login.ListenerUsers
	roles         atomic.Pointer[roleIndex]
}

// roleIndex has the names of the roles with members in one version of the ACLs.
type roleIndex struct {
	of    acl.Set
	names map[string]bool
}

// guard adds the checks of names to the options that are in effect for an issuer.
func (n *tokenNames) guard(o *login.OAuthOptions) {
	if o.UserPrefix != "" || !n.own.SharesNames(o.Issuer, config.UserPrefixKey) {
		o.UserTaken = func(name string) error {
			owner := cmp.Or(n.ownerOfUser(name, o.UserPrefix), n.rival(o.Issuer, config.UserPrefixKey))
			return nameTaken(config.UserPrefixKey, owner)
		}
	}
	// A stored member of a role with the issuer's prefix was put there on purpose.
	if o.GroupPrefix == "" && !n.own.SharesNames(o.Issuer, config.GroupPrefixKey) {
		o.GroupTaken = func(name string) error {
			owner := cmp.Or(n.ownerOfRole(name), n.rival(o.Issuer, config.GroupPrefixKey))
			return nameTaken(config.GroupPrefixKey, owner)
		}
	}
}

// nameTaken returns nil if a name has no owner.
func nameTaken(key, owner string) error {
	if owner == "" {
		return nil
	}
	return errors.New("is the name of " + owner + "; give the issuer a " + key + ", or set " + key +
		` = "" to let tokens act under such names`)
}

// ownerOfUser describes whom else a user name means, or returns "". The names in certificates cannot be
// listed, so only those of super users are protected. A super user without a password is meant for a token
// if the name has the issuer's prefix, or if the node takes no certificates.
func (n *tokenNames) ownerOfUser(name, prefix string) string {
	settings, principal := n.view.policy.Config(), acl.UserPrefix+name
	switch {
	case n.view.current.Image().Users().Has(name), n.listenerUsers.Has(name):
		return "a user with a password"
	case principal == request.Anonymous:
		return "the clients without a login"
	case prefix == "" && settings.TakesClientCertificates() &&
		slices.Contains(settings.Access.Principals(), principal):
		return "a super user who may have a certificate"
	}
	return ""
}

func (n *tokenNames) ownerOfRole(name string) string {
	rules, index := n.view.current.Image().ACLs(), n.roles.Load()
	if index == nil || index.of != rules {
		index = &roleIndex{rules, map[string]bool{}}
		for member := range rules.Members() {
			index.names[member.Group] = true
		}
		n.roles.Store(index)
	}
	if index.names[name] {
		return "a stored role"
	}
	return ""
}

// rival describes another issuer or the directory, if it has the same names. No node starts that way, but
// the prefixes are settings of the cluster, which can change while it runs.
func (n *tokenNames) rival(issuer, key string) string {
	state := n.view.policy.State()
	one := state.Issuer(issuer)
	if state.Config.CollidesWithDirectory(one, key) {
		return "somebody in the LDAP directory too"
	}
	if key == config.UserPrefixKey && n.own.RivalsKerberos(one) {
		return "somebody in Kerberos too"
	}
	for _, other := range state.Config.TokenIssuers() {
		if other.Issuer != issuer && config.LackPrefix(one, other, key) {
			return "somebody at the issuer " + other.Issuer + " too"
		}
	}
	return ""
}

// kerberosNameTaken keeps a Kerberos principal from the name of a user who logs in otherwise, as guard does
// for tokens. A node that maps principals otherwise than the cluster does gives out no name.
func (s *security) kerberosNameTaken(name string) error {
	if reason := s.view.policy.State().Closed(policy.Kerberos); reason != "" {
		return errors.New("is refused, because " + reason)
	}
	if s.options.Config.Kerberos.ShareNames {
		return nil
	}
	names := tokenNames{view: s.view, listenerUsers: &s.listenerUsers}
	owner := names.ownerOfUser(name, "")
	for _, issuer := range s.view.policy.Config().TokenIssuers() {
		if issuer.UserPrefix != "" && strings.HasPrefix(name, issuer.UserPrefix) {
			owner = "somebody at the issuer " + issuer.Issuer
		}
	}
	if owner == "" {
		return nil
	}
	return errors.New("is the name of " + owner + "; map it to another with kerberos.principal_rules, or set " +
		"kerberos.share_names = true")
}
