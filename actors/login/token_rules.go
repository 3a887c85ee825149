package login

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// tokenRules are the rules of one issuer as they were when a validation began. Of the options, only those
// that OAuthOptions.Current supplies are read.
type tokenRules struct {
	options       OAuthOptions
	users, groups namespace
}

// currentOptions returns the options whose rules hold now.
func (i *tokenIssuer) currentOptions() OAuthOptions {
	if i.options.Current != nil {
		return i.options.Current()
	}
	return i.options
}

// rules returns the rules for one validation.
func (i *tokenIssuer) rules() *tokenRules {
	o := i.currentOptions()
	o.SubjectClaim, o.ScopeClaim = cmp.Or(o.SubjectClaim, "sub"), cmp.Or(o.ScopeClaim, "scope")
	r := &tokenRules{options: o}
	r.users = namespace{prefix: o.UserPrefix, taken: o.UserTaken}
	r.groups = namespace{prefix: o.GroupPrefix, taken: o.GroupTaken}
	for _, issuer := range i.others {
		other := issuer.currentOptions()
		r.users.reserve(other.UserPrefix)
		r.groups.reserve(other.GroupPrefix)
	}
	return r
}

// claimSources are verified sets of claims about one subject. The first set that has a claim decides.
type claimSources []claimSet

// with returns the first set that has the claim at path, or nil. A claim that is malformed or held back
// counts as present, so that a later set cannot hide the fault.
func (s claimSources) with(path string) claimSet {
	for _, claims := range s {
		if value, err := claims.find(path); value != nil || err != nil || claims.isHeldBack(path) {
			return claims
		}
	}
	return nil
}

// lacksClaims reports whether a claim that admit reads is in none of the sources.
func (r *tokenRules) lacksClaims(sources claimSources) bool {
	paths := []string{r.options.SubjectClaim, r.options.GroupsClaim}
	for _, entry := range r.options.RequiredClaims {
		path, _ := splitRequiredClaim(entry)
		paths = append(paths, path)
	}
	return slices.ContainsFunc(paths, func(path string) bool { return path != "" && sources.with(path) == nil })
}

// admit returns the user whom verified claims describe, with a session that ends at until. Access tokens and
// single sign-on both end here, so that a person who is refused in one place is refused in all.
func (r *tokenRules) admit(sources claimSources, until time.Time) (tokenOwner, error) {
	owner, err := r.ownerOf(sources.with(r.options.SubjectClaim))
	if err != nil {
		return owner, err
	}
	if r.isUnverifiedEmail(sources, owner.subject) {
		return owner, invalid("the provider has not verified the email address %s", quoted(owner.subject))
	}
	for _, entry := range r.options.RequiredClaims {
		if path, value := splitRequiredClaim(entry); value == "" || !sources.with(path).holds(path, value) {
			return owner, invalid("a token of %s without the required claim %s", quoted(owner.user), quoted(entry))
		}
	}
	user := owner.user
	groups, err := r.groupsOf(sources.with(r.options.GroupsClaim), user)
	if err != nil {
		return owner, err
	}
	owner.until, owner.groups = until, acl.NewGroups(groups...)
	owner.taken = func() error {
		return cmp.Or(r.users.checkFree("user", user), r.groups.checkFree("group", groups...))
	}
	if err := owner.taken(); err != nil {
		return owner, invalid("%v", err)
	}
	return owner, nil
}

// isUnverifiedEmail reports whether the subject is the user's email address, under whichever claim, and
// email_verified says anything but true. Some providers send that claim as a string, and some never send it.
func (r *tokenRules) isUnverifiedEmail(sources claimSources, subject string) bool {
	isEmail, unverified := r.options.SubjectClaim == "email", false
	for _, claims := range sources {
		if email, err := textClaim(claims["email"]); err == nil && strings.EqualFold(email, subject) {
			isEmail = true
		}
		if verified := string(claims["email_verified"]); verified != "" && verified != "null" {
			unverified = unverified || !strings.EqualFold(strings.Trim(verified, `" `), "true")
		}
	}
	return isEmail && unverified
}

// splitRequiredClaim splits NAME=VALUE, and drops the blanks and quotes around each part.
func splitRequiredClaim(entry string) (path, value string) {
	const padding = " \t\r\n\"'"
	path, value, _ = strings.Cut(entry, "=")
	return strings.Trim(path, padding), strings.Trim(value, padding)
}

// holds reports whether the claim at path is the wanted text, number or boolean, or a list that contains it.
func (c claimSet) holds(path, want string) bool {
	claim, err := c.find(path)
	values, isList := claim.([]any)
	if !isList {
		values = []any{claim}
	}
	return err == nil && slices.ContainsFunc(values, func(value any) bool {
		switch value := value.(type) {
		case string:
			return value == want
		case json.Number:
			return value.String() == want
		case bool:
			return strings.EqualFold(strconv.FormatBool(value), want)
		}
		return false
	})
}
