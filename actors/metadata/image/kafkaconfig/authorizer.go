package kafkaconfig

import "strconv"

// OpenUnruled is Kafka's name for access.open_unruled. It is a config of the authorizer, and not in Broker.
const OpenUnruled = "allow.everyone.if.no.acl.found"

var openUnruled = Definition{
	Name: OpenUnruled, Type: Boolean, Default: "false",
	Doc: "Whether everybody may use a resource that has no ACL.",
}

// OpenUnruledEntry describes OpenUnruled for a broker that enforces ACLs.
func OpenUnruledEntry(open bool) Entry {
	entry := Entry{Definition: &openUnruled, Value: strconv.FormatBool(open), Source: SourceDefault}
	if open {
		entry.Source = SourceStatic
	}
	return entry
}
