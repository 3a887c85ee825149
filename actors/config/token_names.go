package config

import (
	"slices"
	"strings"
)

// The keys of an issuer's prefixes.
const (
	UserPrefixKey  = "user_prefix"
	GroupPrefixKey = "group_prefix"
)

var prefixKeys = []string{UserPrefixKey, GroupPrefixKey}

// SharesNames reports whether an issuer's UserPrefixKey or GroupPrefixKey is explicitly empty. Its tokens may
// then have the names of the cluster's own users or roles, and act as those.
func (c *Config) SharesNames(issuer, key string) bool {
	table, one := c.findIssuer(issuer)
	return one != nil && one.prefix(key) == "" && slices.Contains(c.named, table+"."+key)
}

// ShareNames is for a program what an empty UserPrefixKey or GroupPrefixKey is in a file, since an empty
// field looks like one that was never assigned. The issuer must be in OAuth or Issuers already.
func (c *Config) ShareNames(issuer, key string) {
	if table, one := c.findIssuer(issuer); one != nil {
		c.named = append(slices.Clip(c.named), table+"."+key) // Copies of c share the array.
	}
}

// SignsOnEverybody reports whether an issuer has single sign-on, and nothing restricts who signs on or what
// they may do.
func (c *Config) SignsOnEverybody(o OAuth) bool {
	return o.ClientID != "" && !c.Access.ACLs && len(splitList(o.RequiredClaims)) == 0
}

// findIssuer returns an issuer with the beginning of its keys in Config.named, or nil.
func (c *Config) findIssuer(name string) (table string, issuer *OAuth) {
	for i := range c.Issuers {
		if c.Issuers[i].Issuer == name {
			return entryKey(issuersKey, i), &c.Issuers[i]
		}
	}
	if c.OAuth.Issuer == name {
		return oauthKey, &c.OAuth
	}
	return "", nil
}

// tableOf returns the table in which a file has the issuer.
func (c *Config) tableOf(o OAuth) string {
	if o == c.OAuth {
		return oauthKey
	}
	return issuersKey
}

func (o *OAuth) prefix(key string) string {
	if key == GroupPrefixKey {
		return o.GroupPrefix
	}
	return o.UserPrefix
}

// LackPrefix reports whether equal names in the tokens of two issuers are the same user or group, because
// neither has a UserPrefixKey or a GroupPrefixKey.
func LackPrefix(a, b OAuth, key string) bool {
	haveNames := key == UserPrefixKey || a.GroupsClaim != "" && b.GroupsClaim != ""
	return haveNames && a.prefix(key)+b.prefix(key) == ""
}

// ambiguousPrefixes returns the keys that two issuers both lack, unless both have them explicitly empty.
func (c *Config) ambiguousPrefixes(a, b OAuth) (keys []string) {
	for _, key := range prefixKeys {
		isChosen := c.SharesNames(a.Issuer, key) && c.SharesNames(b.Issuer, key)
		if LackPrefix(a, b, key) && !isChosen {
			keys = append(keys, key)
		}
	}
	return keys
}

// applyEmptyPrefixes takes a variable that consists of two quotes for an explicitly empty prefix. For all
// other settings, an empty variable is one that is not set.
func (c *Config) applyEmptyPrefixes(environ []string) {
	for _, key := range prefixKeys {
		if slices.ContainsFunc(environ, func(pair string) bool {
			name, value, _ := strings.Cut(pair, "=")
			return trim(name) == "CHRONIK_OAUTH_"+strings.ToUpper(key) && trim(value) != "" && clean(value) == ""
		}) {
			c.named = append(c.named, oauthKey+"."+key)
		}
	}
}
