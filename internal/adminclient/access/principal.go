package access

import (
	"cmp"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

const userPrefix = acl.UserPrefix

// principalOf returns the principal for what was typed: a user's name, User:NAME or Group:NAME.
func principalOf(name string) string {
	if hasType(name) {
		return name
	}
	return userPrefix + name
}

func hasType(name string) bool {
	return strings.HasPrefix(name, userPrefix) || strings.HasPrefix(name, acl.GroupPrefix)
}

// isUser reports whether a principal is one user, and neither a role nor everybody.
func isUser(principal string) bool {
	return strings.HasPrefix(principal, userPrefix) && principal != userPrefix+wildcard
}

// NameOf returns a principal as it is typed. A user keeps the type only if the name looks like a principal.
func NameOf(principal string) string {
	if name, is := strings.CutPrefix(principal, userPrefix); is && !hasType(name) {
		return name
	}
	return principal
}

// looksLikeList reports whether a name has a comma, and is no distinguished name, which also has "=".
func looksLikeList(name string) bool {
	return strings.Contains(name, ",") && !strings.Contains(name, "=")
}

// newPrincipal is principalOf for a name that is to be stored. It drops the blanks around the name, with
// which it would match no client.
func newPrincipal(typed string) (string, error) {
	if err := cmp.Or(ops.CheckLineEnds(typed), checkLength(typed)); err != nil {
		return "", err
	}
	typed = strings.TrimSpace(typed)
	kind, name, _ := strings.Cut(principalOf(typed), ":")
	if name = strings.TrimSpace(name); name == "" {
		return "", ops.Misuse("the name of the user is empty")
	}
	return kind + ":" + name, checkType(typed)
}

// UserName returns the name with which a user logs in, for ann, User:ann and the like.
func UserName(typed string) (string, error) {
	principal, err := newPrincipal(typed)
	switch {
	case err != nil:
		return "", err
	case principal == userPrefix+wildcard:
		return "", ops.Misuse("everybody (*) is no user who logs in")
	case !isUser(principal):
		return "", ops.Misuse("a role is no user who logs in: %s", quoted(principal))
	}
	return strings.TrimPrefix(principal, userPrefix), nil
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
