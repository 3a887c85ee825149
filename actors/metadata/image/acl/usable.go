package acl

import (
	"fmt"
	"strings"
)

// The types of principals that clients have.
const (
	UserPrefix  = "User:"
	GroupPrefix = "Group:"
)

// CheckUsable returns why an ACL is malformed or can match no client: INVALID_REQUEST. Clients cannot create
// such an ACL. Stored ACLs only have to pass Check, since older versions accepted any host and principal.
func (b Binding) CheckUsable() error {
	if err := b.Check(); err != nil {
		return err
	}
	if err := CheckHost(b.Host); err != nil {
		return invalid("The host %.100q %v", b.Host, err)
	}
	if err := b.checkSubject(); err != nil {
		return err
	}
	return checkPrincipal(b.Principal)
}

func checkPrincipal(principal string) error {
	switch {
	case principal == GroupPrefix+wildcard:
		return invalid("Groups have no wildcard; %s is everybody", everybody)
	case !strings.HasPrefix(principal, UserPrefix) && !strings.HasPrefix(principal, GroupPrefix):
		return invalid("The principal %.100q begins neither with User: nor with Group:", principal)
	}
	return nil
}

// String describes an ACL in one line of bounded length.
func (b Binding) String() string {
	return fmt.Sprintf("%s %.100q from %.100q %s on %s %s %.250q",
		b.Permission, b.Principal, b.Host, b.Operation, b.Kind, b.Type, b.Name)
}
