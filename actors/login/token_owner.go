package login

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// tokenOwner is the user whom the claims of a token describe.
type tokenOwner struct {
	subject string // as the token has it
	user    string // with the issuer's prefix
	groups  acl.Groups
	until   time.Time
	taken   func() error // reports a name that belongs to somebody else by now
}

// validity revokes the token once a user or a role with one of its names has been created.
func (o tokenOwner) validity() (time.Time, error) { return o.until, o.taken() }

func (o tokenOwner) identity() *Identity {
	return &Identity{Principal: principal(o.user), Groups: o.groups, Until: o.until}
}

// namespace turns the subjects or the groups of one issuer into the names that ACLs use.
type namespace struct {
	prefix string
	// reserved are the longer prefixes of other issuers. Without them, an issuer with no prefix could name its
	// user "partner:ann" and so pass for the issuer with the prefix "partner:".
	reserved []string
	taken    func(name string) error // may be nil
}

// checkFree returns an error for the first of the qualified names that belongs to somebody else.
func (n *namespace) checkFree(kind string, names ...string) error {
	if n.taken == nil {
		return nil
	}
	for _, name := range names {
		if err := n.taken(name); err != nil {
			return fmt.Errorf("a token whose %s %s %w", kind, quoted(name), err)
		}
	}
	return nil
}

func (n *namespace) reserve(prefix string) {
	if len(prefix) > len(n.prefix) {
		n.reserved = append(n.reserved, prefix)
	}
}

// qualify returns a name with the prefix, and false if that name belongs to another issuer.
func (n *namespace) qualify(name string) (string, bool) {
	name = n.prefix + name
	for _, prefix := range n.reserved {
		if strings.HasPrefix(name, prefix) {
			return name, false
		}
	}
	return name, true
}

// ownerOf returns the subject and the user that the claims name.
func (r *tokenRules) ownerOf(claims claimSet) (tokenOwner, error) {
	subject, err := textClaim(claims[r.options.SubjectClaim])
	if err != nil {
		return tokenOwner{}, invalid("a token whose claim %s %v", r.options.SubjectClaim, err)
	}
	user, own := r.users.qualify(subject)
	if !own {
		return tokenOwner{}, invalid("a token whose user %s has the prefix of another issuer", quoted(user))
	}
	return tokenOwner{subject: subject, user: user}, nil
}

// groupsOf returns the groups that the claims of a user name. Groups that cannot all be read are an error,
// because a DENY rule may name the missing group.
func (r *tokenRules) groupsOf(claims claimSet, user string) ([]string, error) {
	path := r.options.GroupsClaim
	if path == "" {
		return nil, nil
	}
	names, err := claims.groupNames(path)
	if err != nil {
		return nil, invalid("a token of %s whose claim %s %v", quoted(user), path, err)
	}
	for n, name := range names {
		var own bool
		if names[n], own = r.groups.qualify(name); !own {
			return nil, invalid("a token of %s whose group %s has the prefix of another issuer",
				quoted(user), quoted(names[n]))
		}
	}
	return names, nil
}

// groupNames reads the claim at path, a list of names or one name.
// A text is not split, since the names of LDAP groups contain spaces and commas.
func (c claimSet) groupNames(path string) (names []string, err error) {
	if c.isHeldBack(path) {
		return nil, errors.New("is left out by the provider, as for a user in too many groups (overage)")
	}
	claim, err := c.find(path)
	if claim == nil {
		return nil, err
	}
	values, isList := claim.([]any)
	if !isList {
		values = []any{claim}
	}
	for _, value := range values {
		name, isText := value.(string)
		if !isText {
			return nil, errors.New("is neither a text nor a list of texts")
		}
		if name != "" {
			names = append(names, name)
		}
	}
	return names, nil
}

// isHeldBack reports whether the token says that the claim at path has to be fetched elsewhere: by a
// distributed claim (OpenID Connect Core, section 5.6.2), or by the claim hasgroups of Microsoft Entra ID.
func (c claimSet) isHeldBack(path string) bool {
	if path == "groups" && strings.Trim(string(c["hasgroups"]), `"`) == "true" {
		return true
	}
	var distributed claimSet
	if names := c["_claim_names"]; names != nil && json.Unmarshal(names, &distributed) != nil {
		return true
	}
	for name := range distributed {
		if strings.HasPrefix(path+".", name+".") {
			return true
		}
	}
	return false
}

// find returns the value at a path such as realm_access.roles, or nil. Names may contain dots themselves, as
// URLs do, so the longest name that exists wins.
func (c claimSet) find(path string) (value any, err error) {
	if claim := c[path]; claim != nil {
		decoder := json.NewDecoder(bytes.NewReader(claim))
		decoder.UseNumber() // A float64 would make long ids equal.
		if decoder.Decode(&value) != nil {
			return nil, errors.New("is malformed")
		}
		return value, nil
	}
	for dot := strings.LastIndex(path, "."); dot > 0; dot = strings.LastIndex(path[:dot], ".") {
		if claim := c[path[:dot]]; claim != nil {
			var inner claimSet
			if json.Unmarshal(claim, &inner) != nil {
				return nil, errors.New("lies in a value that is no JSON object")
			}
			return inner.find(path[dot+1:])
		}
	}
	return nil, nil
}
