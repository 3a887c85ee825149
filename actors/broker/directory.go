package broker

import (
	"cmp"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/policy"
)

// openDirectory connects all checks of passwords to the LDAP directory. Without one, directory stays nil.
func (s *security) openDirectory() (err error) {
	settings, cluster := &s.options.Config, s.view.policy
	if settings.LDAP.URL == "" {
		return nil
	}
	names := &tokenNames{own: settings, view: s.view, listenerUsers: &s.listenerUsers}
	s.directory, err = login.OpenDirectory(login.DirectoryOptions{
		Settings: settings.LDAP, Log: s.options.Log,
		LoginTime: func() time.Duration { return cluster.Config().LDAP.LoginTime },
		Closed: func() string {
			if cluster.Config().AdmitsWholeDirectory() { // No node starts that way, but ACLs can be turned off.
				return "without ACLs that deny by default or an ldap.user_filter, all would be administrators"
			}
			return cluster.State().Closed(policy.Directory)
		},
		UserOwner: func(name string) string {
			return cmp.Or(names.ownerOfUser(name, ""), names.issuerOf(name, config.UserPrefixKey))
		},
		GroupOwner: func(name string) string {
			if !cluster.Config().LDAP.ShareRoles && names.ownerOfRole(name) != "" {
				return "a stored role, which only ldap.share_roles permits"
			}
			return names.issuerOf(name, config.GroupPrefixKey)
		},
	})
	return err
}

// issuerOf describes the token issuer whose prefix a name has, or returns "".
func (n *tokenNames) issuerOf(name, key string) string {
	for _, issuer := range n.view.policy.Config().TokenIssuers() {
		prefix := issuer.UserPrefix
		if key == config.GroupPrefixKey {
			prefix = issuer.GroupPrefix
		}
		if prefix != "" && strings.HasPrefix(name, prefix) {
			return "somebody at the issuer " + issuer.Issuer
		}
	}
	return ""
}
