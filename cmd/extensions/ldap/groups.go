package ldap

import (
	"fmt"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/chronik-go/chronik/actors/login"
)

const (
	memberOf     = "memberOf"
	noAttributes = "1.1" // RFC 4511, section 4.5.1.8

	// errTooManyGroups refuses a user whose groups are known only in part: a DENY rule may name a missing one.
	errTooManyGroups = login.Rejection("the user has more groups than the server returns at once")
)

// groupsOf returns the roles that the groups of a user stand for.
func (c *client) groupsOf(conn *ldap.Conn, entry *ldap.Entry, user string) (roles []string, err error) {
	var groups []string
	switch {
	case c.GroupFilter != "":
		groups, err = c.searchGroups(conn, entry.DN, user)
	case c.GroupBase != "":
		groups, err = listedGroups(entry)
	}
	for _, group := range groups {
		dn, err := ldap.ParseDN(group)
		if err != nil {
			return nil, login.Rejection(fmt.Sprintf("the group %q has no valid DN", group))
		}
		if c.groupBase.AncestorOfFold(dn) {
			roles = append(roles, roleOf(dn.RDNs[:len(dn.RDNs)-len(c.groupBase.RDNs)]))
		}
	}
	return roles, err
}

// roleOf names a group by its DN relative to the group base. Only a group directly below the base goes by its
// cn, so that whoever may create groups in another unit cannot make a second "admins". All other names
// contain "=", so no two groups have the same one.
func roleOf(relative []*ldap.RelativeDN) string {
	if first := relative[0].Attributes; len(relative) == 1 && len(first) == 1 &&
		strings.EqualFold(first[0].Type, "cn") && !strings.Contains(first[0].Value, "=") {
		return first[0].Value
	}
	return (&ldap.DN{RDNs: relative}).String()
}

func listedGroups(entry *ldap.Entry) ([]string, error) {
	for _, attribute := range entry.Attributes {
		if strings.Contains(strings.ToLower(attribute.Name), ";range=") { // Active Directory cuts long lists so.
			return nil, errTooManyGroups
		}
	}
	return entry.GetEqualFoldAttributeValues(memberOf), nil
}

func (c *client) searchGroups(conn *ldap.Conn, dn, user string) (groups []string, err error) {
	if err := c.bindService(conn); err != nil { // The connection is the user's since the password was checked.
		return nil, err
	}
	values := strings.NewReplacer("{dn}", ldap.EscapeFilter(dn), "{user}", ldap.EscapeFilter(user))
	found, err := conn.Search(&ldap.SearchRequest{
		BaseDN: c.GroupBase, Scope: ldap.ScopeWholeSubtree, Filter: values.Replace(c.GroupFilter),
		Attributes: []string{noAttributes},
	})
	if ldap.IsErrorAnyOf(err, ldap.LDAPResultSizeLimitExceeded, ldap.LDAPResultAdminLimitExceeded) {
		return nil, errTooManyGroups
	} else if err != nil {
		return nil, fmt.Errorf("search for groups: %w", err)
	}
	for _, group := range found.Entries {
		groups = append(groups, group.DN)
	}
	return groups, nil
}
