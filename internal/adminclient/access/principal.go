package access

import (
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

const userPrefix = acl.UserPrefix

// principalOf returns the principal for what was typed: a user's name, User:NAME or Group:NAME.
func principalOf(name string) string {
	if strings.HasPrefix(name, userPrefix) || strings.HasPrefix(name, acl.GroupPrefix) {
		return name
	}
	return userPrefix + name
}

// NameOf returns a principal as it is typed. A user keeps the type only if the name looks like a group's.
func NameOf(principal string) string {
	if strings.HasPrefix(principal, userPrefix+acl.GroupPrefix) {
		return principal
	}
	return strings.TrimPrefix(principal, userPrefix)
}

// who names a principal for people.
func who(principal string) string {
	if principal == userPrefix+wildcard {
		return "everybody"
	}
	return NameOf(principal)
}

// checkType refuses a misspelt type of principal, which would become a part of a user's name. Other names
// with a colon are common, such as system:serviceaccount:shop:api.
func checkType(name string) error {
	kind, rest, found := strings.Cut(name, ":")
	meant := map[string]string{"user": userPrefix, "group": acl.GroupPrefix, "role": acl.GroupPrefix}
	if prefix := meant[strings.ToLower(kind)]; found && prefix != "" && prefix != kind+":" {
		return ops.Misuse("%s: write %s, or %s for a user of that very name",
			quoted(name), quoted(prefix+rest), quoted(userPrefix+name))
	}
	return nil
}
