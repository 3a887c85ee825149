package policy

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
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

// century stands for unlimited in the settings that cannot be unlimited.
const century = "36500d"

// rule says how the values that several files give a setting become one.
type rule struct {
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
var rules = map[string]rule{
	keyReplication:       {stricter: higher, grows: true, kafka: kafka.DefaultReplicationFactor},
	keyMinInsync:         {stricter: higher, grows: true, kafka: kafka.MinInsyncReplicas},
	"topics.auto_create": {stricter: firstOf("false"), guards: true, kafka: kafka.AutoCreateTopics},
	"topics.partitions":  {kafka: kafka.NumPartitions},
	"topics.protect_all": {stricter: firstOf("true"), guards: true, kafka: kafka.DeleteTopics},

	"topics.leader_racks": {separator: ",", kafka: kafka.LeaderRacks},

	"log.segment_bytes":       {stricter: higher, kafka: "log.segment.bytes"},
	"log.segment_time":        {stricter: higher, kafka: "log.roll.ms"},
	"log.retention_bytes":     retention("unlimited", "log.retention.bytes"),
	"log.retention_time":      retention("unlimited", "log.retention.ms"),
	"log.producer_expiration": {stricter: higher, guards: true, kafka: kafka.ProducerExpiration},
	"log.max_message_bytes":   {stricter: lower, kafka: "message.max.bytes"},

	"groups.offsets_partitions":         {kafka: kafka.OffsetsPartitions},
	"groups.offsets_replication_factor": {stricter: higher, grows: true, kafka: kafka.OffsetsReplication},
	"groups.offsets_retention":          retention(century, kafka.OffsetsRetention),

	"transactions.state_partitions": {kafka: kafka.TransactionsPartitions},
	"transactions.id_expiration":    retention(century, kafka.TransactionalIDExpiration),
	"transactions.state_replication_factor": {
		stricter: higher, grows: true, kafka: kafka.TransactionsReplication,
	},

	keyACLs:                     {stricter: firstOf("true"), guards: true},
	keySuperUsers:               {stricter: intersection(";"), guards: true, under: keyACLs, separator: ";"},
	keyOpenUnruled:              {stricter: firstOf("false"), guards: true, under: keyACLs},
	"access.reauthenticate":     {stricter: lower, guards: true},
	"access.disconnect_revoked": {stricter: firstOf("true"), guards: true},
	"audit.topic":               {stricter: firstOf("true"), guards: true},
	keyRequireLogin:             {stricter: firstOf("true"), guards: true},
	"admin.require_tls":         {stricter: firstOf("true"), guards: true},
	"admin.public_metrics":      {stricter: firstOf("false"), guards: true, under: keyRequireLogin},

	// Each token issuer has values of its own for these keys: see issuerKey.
	"oauth.audience":          {stricter: intersection(","), separator: ","},
	"oauth.scope":             {stricter: union, separator: ","},
	"oauth.required_claims":   {stricter: union, separator: ","},
	"oauth.clock_skew":        {stricter: lower},
	"oauth.allow_no_audience": {stricter: firstOf("false")},
	"oauth.subject_claim":     {},
	"oauth.scope_claim":       {},
	"oauth.groups_claim":      {},
	"oauth.user_prefix":       {},
	"oauth.group_prefix":      {},

	"remote.lag":             {stricter: lower, guards: true},
	"remote.grace":           retention(century, ""),
	"remote.backup_interval": {stricter: lower, guards: true},
	"remote.backup_topics":   {stricter: firstOf("all", "compacted"), guards: true},

	"remote.backup_retention": retention("unlimited", ""),
	"remote.backup_keep_last": retention(itoa(math.MaxInt32), ""),
	"remote.verify_interval":  {stricter: lower, guards: true},
	"remote.verify_bytes":     {stricter: higher},

	"registry.compatibility":    {},
	keyAutomatic:                {stricter: firstOf("off", "")},
	"reconciler.repair_after":   {stricter: higher},
	"reconciler.disk_percent":   {},
	"reconciler.moves_per_node": {},
}

func retention(keepsAll, kafkaName string) rule {
	return rule{stricter: higher, guards: true, keepsAll: keepsAll, kafka: kafkaName}
}

// issuerKey returns the key under which a setting of [oauth] is stored for one token issuer.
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

func union(a, b string) string { return strings.Join(elements(a+","+b, ","), ",") }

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
