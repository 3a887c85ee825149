package policy

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/config/settingtags"
)

// The keys that the package treats specially.
const (
	keyACLs         = "access.acls"
	keySuperUsers   = "access.super_users"
	keyOpenUnruled  = "access.open_unruled"
	keyRequireLogin = "admin.require_login"
	keyReplication  = "replication_factor"
	keyMinInsync    = "min_insync_replicas"
	keyAutomatic    = "reconciler.automatic_moves"
	keyIssuer       = "oauth.issuer"
	keyBucket       = "remote.url"
	oauthPrefix     = "oauth."
)

// rule says how the values that several files give a setting become one. Package settingtags describes
// the tags that it is read from.
type rule struct {
	setting settingtags.Setting
	// stricter returns the value that deletes less and allows less. If it is nil, no value is stricter than
	// another, and the value changes only when the files agree.
	stricter func(a, b string) string
	// guards says that the value protects data or access, so it never falls back to a weaker default.
	guards    bool
	keepsAll  string // the value with which nothing is deleted, if the setting deletes
	under     string // the switch without which the setting has no effect
	separator string // of the elements, if the value is a set
	kafka     string // the name of the broker config, if there is one
	grows     bool   // The default depends on the number of nodes.
}

// rules has every setting of cluster scope that can be inherited. featureKeys has the others.
var rules = readRules()

func readRules() map[string]rule {
	all := map[string]rule{}
	for _, s := range settingtags.All {
		if order := s.Tag.Get("stricter"); order != "" {
			all[s.Key] = rule{
				setting: s, kafka: s.Kafka, stricter: stricterOf(order, s.Tag.Get("separator")),
				guards: s.Tag.Get("guards") == "true", grows: s.Tag.Get("grows") == "true",
				keepsAll: s.Tag.Get("keeps_all"), under: s.Tag.Get("under"), separator: s.Tag.Get("separator"),
			}
		}
	}
	return all
}

func stricterOf(order, separator string) func(a, b string) string {
	switch order {
	case "none":
		return nil
	case "higher":
		return higher
	case "lower":
		return lower
	case "intersection":
		return intersection(separator)
	case "union":
		return func(a, b string) string { return strings.Join(elements(a+separator+b, separator), separator) }
	}
	return firstOf(strings.Split(order, ",")...)
}

// issuerKey returns the key under which a setting of [oauth] is stored for one token issuer. Each issuer has
// values of its own.
func issuerKey(key, issuer string) string { return key + " " + issuer }

// splitKey is the inverse of issuerKey. The issuer of any other key is empty.
func splitKey(stored string) (key, issuer string) {
	key, issuer, _ = strings.Cut(stored, " ")
	return key, issuer
}

func ruleOf(stored string) rule {
	key, _ := splitKey(stored)
	return rules[key]
}

// canonical returns the value of a setting in a form in which equal values have equal texts.
func canonical(c *config.Config, key string) string {
	if on, set := c.Reconciler.Automatic(); key == keyAutomatic && set {
		return map[bool]string{true: "on", false: "off"}[on]
	}
	if separator := rules[key].separator; separator != "" {
		return strings.Join(elements(c.Get(key), separator), separator)
	}
	return c.Get(key)
}

// elements returns the distinct elements of a list, sorted.
func elements(list, separator string) (all []string) {
	for element := range strings.SplitSeq(list, separator) {
		if element = strings.TrimSpace(element); element != "" {
			all = append(all, element)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func intersection(separator string) func(a, b string) string {
	return func(a, b string) string {
		others := elements(b, separator)
		return strings.Join(slices.DeleteFunc(elements(a, separator), func(element string) bool {
			_, shared := slices.BinarySearch(others, element)
			return !shared
		}), separator)
	}
}

// firstOf orders values from the strictest on. The value that is not listed is the weakest.
func firstOf(order ...string) func(a, b string) string {
	return func(a, b string) string {
		for _, value := range order {
			if a == value || b == value {
				return value
			}
		}
		return a
	}
}

func higher(a, b string) string {
	if magnitude(b) > magnitude(a) {
		return b
	}
	return a
}

func lower(a, b string) string {
	if magnitude(b) < magnitude(a) {
		return b
	}
	return a
}

// magnitude orders the canonical values of a number, a size or a duration.
func magnitude(value string) int64 {
	size, err := config.ParseSize(value)
	if err != nil {
		duration, _ := config.ParseDuration(value) // A canonical value that is no size is a duration.
		size = config.Size(duration)
	}
	if size == config.Unlimited {
		return math.MaxInt64
	}
	return int64(size)
}

func itoa[T int | int32 | int64](number T) string { return strconv.FormatInt(int64(number), 10) }
