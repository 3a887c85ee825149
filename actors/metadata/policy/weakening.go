package policy

import (
	"slices"
	"strings"
)

// weakenings says what a weaker value means, for each setting that protects data or access. OLD and NEW stand
// for the values. Of a list, NEW has only the added elements.
var weakenings = map[string]string{
	"topics.auto_create": "A client then creates a topic by only asking for it.",
	"topics.protect_all": "Topics can then be deleted, unless they have deletion.protection.",

	"log.retention_time":  "Topics without their own retention.ms then keep records for NEW instead of OLD.",
	"log.retention_bytes": "Topics without their own retention.bytes then keep NEW instead of OLD.",

	keyACLs:                     "Every client may then read, change and delete everything; no ACL applies.",
	keySuperUsers:               "No ACL then restricts these further super users: NEW.",
	keyOpenUnruled:              "Every client may then use each topic or other resource without an ACL.",
	"access.reauthenticate":     "A login then lasts NEW instead of OLD, also after its user is deleted.",
	"access.disconnect_revoked": "Deleted users and expired tokens then keep their open connections.",
	"audit.topic":               "Audit events are then only in the logs of the nodes.",
	keyRequireLogin:             "Every program on a node's machine may then use the admin API without a login.",
	"admin.require_tls":         "Passwords from other machines may then arrive over plain HTTP.",
	"admin.public_metrics":      "The names and metrics of topics and groups can then be read without a login.",

	"oauth.audience":          "Tokens for these further audiences are then accepted: NEW.",
	"oauth.scope":             "Tokens that lack a scope of OLD are then accepted.",
	"oauth.required_claims":   "Tokens that lack a claim of OLD are then accepted.",
	"oauth.clock_skew":        "Tokens are then accepted for NEW after they have expired, instead of OLD.",
	"oauth.allow_no_audience": "Tokens that name no audience are then accepted.",

	"ldap.login_time":  "A user who is removed from the directory then keeps access for NEW instead of OLD.",
	"ldap.share_roles": "A group of the directory then has the rights of the stored role with its name.",

	"remote.lag":             "The time until records are in the bucket is then NEW instead of OLD.",
	"remote.backup_interval": "The time between backups is then NEW instead of OLD.",
	"remote.backup_topics":   "Backups then have the records of fewer topics: NEW instead of OLD.",
	"remote.verify_interval": "The time between verifications of backups is then NEW instead of OLD.",
}

// Weakening returns a sentence if the plan protects data or access less than before, and otherwise "". It
// leaves out the settings after whose time something expires, since their changes need a confirmation.
func (p Plan) Weakening() string {
	r, before, after := rules[p.After.Key], p.Before.Value, p.After.Value
	if !r.isWeaker(after, before) {
		return ""
	}
	if r.separator != "" {
		isOld := func(element string) bool { return slices.Contains(elements(before, r.separator), element) }
		after = strings.Join(slices.DeleteFunc(elements(after, r.separator), isOld), ", ")
	}
	return strings.NewReplacer("OLD", before, "NEW", after).Replace(weakenings[p.After.Key])
}

// ConcernsAccess reports whether the setting of the plan decides who gets in, so that a weaker value needs a
// confirmation.
func (p Plan) ConcernsAccess() bool {
	table, _, _ := strings.Cut(p.After.Key, ".")
	return table == "access" || table == "admin" || table == "oauth" || table == "ldap"
}
