package settingfiles

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

// Value is a value of a setting, as a node shows it and as that of the broker config, if there is one.
type Value struct{ Text, Kafka string }

// Inheritable has two values of a setting that a node can inherit.
type Inheritable struct {
	Key, Kafka   string
	Strict, Weak Value
	Unordered    bool // Neither value is stricter than the other.
}

func ordered(strict, weak string) Inheritable {
	return Inheritable{Strict: Value{Text: strict}, Weak: Value{Text: weak}}
}

func unordered(first, second string) Inheritable {
	return Inheritable{Strict: Value{Text: first}, Weak: Value{Text: second}, Unordered: true}
}

func (s Inheritable) as(name, strict, weak string) Inheritable {
	s.Kafka, s.Strict.Kafka, s.Weak.Kafka = name, strict, weak
	return s
}

// The durations mix their units, and among them is the m that also stands for a size.
var inheritable = map[string]Inheritable{
	"replication_factor":  ordered("3", "2").as("default.replication.factor", "3", "2"),
	"min_insync_replicas": ordered("2", "1").as("min.insync.replicas", "2", "1"),
	"topics.auto_create":  ordered("false", "true").as("auto.create.topics.enable", "false", "true"),
	"topics.partitions":   unordered("2", "3").as("num.partitions", "2", "3"),
	"topics.protect_all":  ordered("true", "false").as("delete.topic.enable", "false", "true"),
	"topics.leader_racks": unordered("East,west", "north").as("leader.racks", "East,west", "north"),

	"log.segment_bytes":       ordered("16MiB", "2MiB").as("log.segment.bytes", "16777216", "2097152"),
	"log.segment_time":        ordered("10d", "30m").as("log.roll.ms", "864000000", "1800000"),
	"log.retention_bytes":     ordered("1GiB", "2MiB").as("log.retention.bytes", "1073741824", "2097152"),
	"log.retention_time":      ordered("unlimited", "10m").as("log.retention.ms", "-1", "600000"),
	"log.producer_expiration": ordered("2d", "3h").as("producer.id.expiration.ms", "172800000", "10800000"),
	"log.max_message_bytes":   ordered("512KiB", "2MiB").as("message.max.bytes", "524288", "2097152"),

	"groups.offsets_partitions":         unordered("2", "3").as("offsets.topic.num.partitions", "2", "3"),
	"groups.offsets_replication_factor": ordered("3", "2").as("offsets.topic.replication.factor", "3", "2"),
	"groups.offsets_retention":          ordered("30d", "5m").as("offsets.retention.minutes", "43200", "5"),

	"transactions.state_partitions": unordered("2", "3").as("transaction.state.log.num.partitions", "2", "3"),
	"transactions.state_replication_factor": ordered("3", "2").
		as("transaction.state.log.replication.factor", "3", "2"),
	"transactions.id_expiration": ordered("10d", "2h").
		as("transactional.id.expiration.ms", "864000000", "7200000"),

	"access.acls":               ordered("true", "false"),
	"access.super_users":        ordered("User:ann", "User:ann;User:bob"),
	"access.open_unruled":       ordered("false", "true"),
	"access.reauthenticate":     ordered("45s", "10m"),
	"access.disconnect_revoked": ordered("true", "false"),
	"audit.topic":               ordered("true", "false"),
	"admin.require_login":       ordered("true", "false"),
	"admin.require_tls":         ordered("true", "false"),
	"admin.public_metrics":      ordered("false", "true"),

	"oauth.audience":          ordered("kafka", "kafka,other"),
	"oauth.scope":             ordered("read,write", "read"),
	"oauth.required_claims":   ordered("hd=example.com,team=ops", "hd=example.com"),
	"oauth.clock_skew":        ordered("5s", "2m"),
	"oauth.allow_no_audience": ordered("false", "true"),
	"oauth.subject_claim":     unordered("email", "name"),
	"oauth.scope_claim":       unordered("scp", "rights"),
	"oauth.groups_claim":      unordered("groups", "roles"),
	"oauth.user_prefix":       unordered("staff-", "guest-"),
	"oauth.group_prefix":      unordered("staff-", "guest-"),

	"ldap.login_time":  ordered("10m", "2h"),
	"ldap.share_roles": ordered("false", "true"),

	"remote.lag":             ordered("10m", "2h"),
	"remote.grace":           ordered("2h", "10m"),
	"remote.backup_interval": ordered("2m", "unlimited"),
	"remote.backup_topics":   ordered("all", "none"),

	"remote.backup_retention":    ordered("30d", "2d"),
	"remote.backup_keep_last":    ordered("24", "6"),
	"remote.backup_keep_weekly":  ordered("8", "4"),
	"remote.backup_keep_monthly": ordered("12", "3"),
	"remote.verify_interval":     ordered("6h", "unlimited"),
	"remote.verify_bytes":        ordered("128GiB", "1GiB"),

	"registry.compatibility":     unordered("FULL", "NONE"),
	"reconciler.automatic_moves": ordered("off", "on"),
	"reconciler.repair_after":    ordered("1h", "10m"),
	"reconciler.disk_percent":    unordered("70", "90"),
	"reconciler.moves_per_node":  unordered("4", "8"),
}

// Feature has two values of a setting that each node needs in its own file.
type Feature struct {
	Key, Value, Other string
	dependents        []string // the keys that are invalid without Value
}

var features = []Feature{
	{"oauth.issuer", "issuer", "another", nil},
	{"remote.url", "s3://records/a", "s3://records/b", []string{
		"remote.encryption", "remote.kms_key_id", "remote.endpoint", "remote.region", "remote.access_key",
		"remote.secret_key", "remote.age_key_file",
	}},
	{"remote.encryption", "sse-kms", "sse-s3", []string{"remote.kms_key_id"}},
	{"remote.kms_key_id", "first", "second", nil},
	{"admin.tls.clients", "required", "requested", []string{"admin.tls.names"}},
	{"admin.tls.names", "RULE:^CN=(.*)$/$1/", "DEFAULT", nil},
	{"registry.tls.clients", "required", "requested", []string{"registry.tls.names"}},
	{"registry.tls.names", "RULE:^CN=(.*)$/$1/", "DEFAULT", nil},
}

// Deviations returns the changes to AllFeatures with which a node lacks the feature, and differs in it.
func (f Feature) Deviations() []File {
	lacks, differs := File{f.Key: ""}, File{f.Key: f.Other}
	for _, key := range f.dependents {
		lacks[key] = ""
	}
	if f.Key == "remote.encryption" {
		differs = lacks.With(differs)
	}
	return []File{lacks, differs}
}

// Directory is a file with an LDAP directory. AllFeatures has none, since an embedded node would not start.
var Directory = File{
	"ldap.url": "ldaps://private", "ldap.user_dn": "uid={user},o=a", "ldap.user_attribute": "mail",
	"ldap.user_filter": "(o=a)", "ldap.group_base": "o=a", "ldap.group_filter": "(member={dn})",
}

// Kerberos has the settings that map principals to users.
var Kerberos = File{
	"kerberos.realm": "A.TEST", "kerberos.principal_rules": "RULE:[1:$1]", "kerberos.share_names": "true",
}

// OtherDirectory has a change to Directory for each of its features.
var OtherDirectory = map[string]File{
	"ldap.user_dn":        {"ldap.user_dn": "uid={user},o=b"},
	"ldap.user_base":      {"ldap.user_base": "o=a", "ldap.bind_dn": "cn=a", "ldap.user_dn": ""},
	"ldap.user_attribute": {"ldap.user_attribute": ""},
	"ldap.user_filter":    {"ldap.user_filter": ""},
	"ldap.group_base":     {"ldap.group_base": "o=b"},
	"ldap.group_filter":   {"ldap.group_filter": ""},
}

// Issuer returns the fewest lines that name a token issuer, whose keys are in the file jwks.
func Issuer(jwks string) File {
	return File{"oauth.issuer": "issuer", "oauth.jwks": jwks, "oauth.audience": "kafka,other"}
}

// AllFeatures returns a file with the Value of each Feature. endpoint is the URL of the S3 service, and the
// other arguments are paths.
func AllFeatures(endpoint, jwks, cert, key, ca string) File {
	file := Issuer(jwks).With(File{
		"remote.endpoint": endpoint, "remote.region": "test", "remote.access_key": "a", "remote.secret_key": "b",
		"admin.tls.cert": cert, "admin.tls.key": key, "admin.tls.ca": ca,
		"registry.tls.cert": cert, "registry.tls.key": key, "registry.tls.ca": ca, "registry.bind": "on",
	})
	for _, feature := range features {
		file[feature.Key] = feature.Value
	}
	return file
}

// OfClusterScope returns the test values of the settings of cluster scope in config.Settings. It fails the
// test if a setting has none.
func OfClusterScope(t testing.TB) (settings []Inheritable, required []Feature) {
	t.Helper()
	for _, setting := range config.Settings() {
		at := slices.IndexFunc(features, func(f Feature) bool { return f.Key == setting.Key })
		ofLogins := OtherDirectory[setting.Key] != nil || Kerberos[setting.Key] != ""
		switch values, known := inheritable[setting.Key]; {
		case (setting.Scope == config.ClusterScope) != (known || at >= 0 || ofLogins):
			t.Fatalf("%s has the scope %q; exactly the settings of cluster scope need values in package "+
				"settingfiles", setting.Key, setting.Scope)
		case known:
			values.Key = setting.Key
			settings = append(settings, values)
		case at >= 0:
			required = append(required, features[at])
		}
	}
	return settings, required
}
