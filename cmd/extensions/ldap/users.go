package ldap

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/chronik-go/chronik/actors/login"
)

const (
	errNoEntry        = login.Rejection("no entry has that name and matches ldap.user_filter")
	errSeveralEntries = login.Rejection("more than one entry has that name")
)

// authenticate returns the entry of a user whose password is right.
func (c *client) authenticate(conn *ldap.Conn, user, password string) (*ldap.Entry, error) {
	if c.UserDN != "" {
		dn := strings.ReplaceAll(c.UserDN, "{user}", ldap.EscapeDN(user))
		if err := bindUser(conn, dn, password); err != nil {
			return nil, err
		}
		entry, err := c.searchUser(conn, dn, ldap.ScopeBaseObject, user)
		if ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchObject, ldap.LDAPResultInsufficientAccessRights) {
			return nil, login.Rejection("the user may not read their own entry")
		}
		return entry, err
	}
	entry, err := c.findUser(conn, user)
	if _, rejected := errors.AsType[login.Rejection](err); rejected {
		_ = bindUser(conn, c.decoyDN(), rand.Text()) // An unknown name takes as many round trips as a known one.
	}
	if err != nil {
		return nil, err
	}
	return entry, bindUser(conn, entry.DN, password)
}

// findUser searches for a user as the service account.
func (c *client) findUser(conn *ldap.Conn, user string) (*ldap.Entry, error) {
	if err := c.bindService(conn); err != nil {
		return nil, err
	}
	return c.searchUser(conn, c.UserBase, ldap.ScopeWholeSubtree, user)
}

func (c *client) bindService(conn *ldap.Conn) error {
	if c.BindDN == "" {
		return nil
	}
	return named("bind_dn", conn.Bind(c.BindDN, c.BindPassword))
}

// searchUser always searches by the attribute that gives the principal, so that two entries which would be
// the same principal are both found, and refused.
func (c *client) searchUser(conn *ldap.Conn, base string, scope int, user string) (*ldap.Entry, error) {
	found, err := conn.Search(&ldap.SearchRequest{
		BaseDN: base, Scope: scope, SizeLimit: 2, Attributes: []string{c.UserAttribute, memberOf},
		Filter: "(&(" + c.UserAttribute + "=" + ldap.EscapeFilter(user) + ")" + c.UserFilter + ")",
	})
	switch {
	case ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded), err == nil && len(found.Entries) > 1:
		return nil, errSeveralEntries
	case err != nil:
		return nil, fmt.Errorf("search for users: %w", err)
	case len(found.Entries) == 0:
		return nil, errNoEntry
	}
	return found.Entries[0], nil
}

// bindUser checks a password. A server with a password policy lets a bind succeed although the password has
// to be changed first, or has expired and has grace logins left. Only the policy's control tells.
func bindUser(conn *ldap.Conn, dn, password string) error {
	result, err := conn.SimpleBind(&ldap.SimpleBindRequest{
		Username: dn, Password: password, Controls: []ldap.Control{ldap.NewControlBeheraPasswordPolicy()},
	})
	if result != nil {
		control := ldap.FindControl(result.Controls, ldap.ControlTypeBeheraPasswordPolicy)
		policy, has := control.(*ldap.ControlBeheraPasswordPolicy)
		if has && (policy.Error >= 0 || policy.Grace >= 0) {
			return login.Rejection("password policy: " + cmp.Or(policy.ErrorString, "Password expired"))
		}
	}
	// Servers differ in the codes for unknown, locked and disabled accounts.
	if ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials, ldap.LDAPResultInappropriateAuthentication,
		ldap.LDAPResultNoSuchObject, ldap.LDAPResultInvalidDNSyntax, ldap.LDAPResultConstraintViolation,
		ldap.LDAPResultUnwillingToPerform, ldap.LDAPResultInsufficientAccessRights, ldap.LDAPResultReferral,
		ldap.ErrorEmptyPassword) {
		return login.Rejection(strings.TrimRight(err.Error(), ": \x00"))
	}
	return err
}
