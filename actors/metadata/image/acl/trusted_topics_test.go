package acl

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
)

func TestWhoMayChangeATrustedTopic(t *testing.T) {
	allow := func(on Resource) Binding {
		return Binding{Pattern{on, kmsg.ACLResourcePatternTypeLiteral}, Entry{
			Principal: "User:ann", Host: "*", Operation: kmsg.ACLOperationAll, Permission: kmsg.ACLPermissionTypeAllow,
		}}
	}
	for _, system := range systemtopics.All {
		topic := system.Name
		all, named, admin := allow(Topic("*")), allow(Topic(topic)), allow(Cluster)
		prefix, denied, otherAdmin := named, all, admin
		prefix.Kind, denied.Permission = kmsg.ACLResourcePatternTypePrefixed, kmsg.ACLPermissionTypeDeny
		otherAdmin.Principal = "User:root"
		for _, c := range []struct {
			rules        []Binding
			unruled      bool
			change, read Reason
		}{
			{[]Binding{all, prefix}, false, TrustedTopic, AllowRule},
			{[]Binding{all}, false, TrustedTopic, AllowRule},
			{[]Binding{all, named, prefix}, false, AllowRule, AllowRule},
			{[]Binding{all, admin}, false, AllowRule, AllowRule},
			{[]Binding{admin}, false, NoRule, NoRule},
			{[]Binding{named, admin, denied}, false, DenyRule, DenyRule},
			{[]Binding{otherAdmin}, true, TrustedTopic, OpenUnruled},
			{nil, true, OpenUnruled, OpenUnruled},
		} {
			var rules Set
			for _, rule := range c.rules {
				rules = rules.With(rule)
			}
			for operation, want := range map[Operation]Reason{
				Write: c.change, Create: c.change, Delete: c.change, Alter: c.change, AlterConfigs: c.change,
				Read: c.read, Describe: c.read, DescribeConfigs: c.read,
			} {
				q := Question{Principal: "User:ann", Host: "127.0.0.1", Operation: operation}
				if got := rules.Decide(q, Topic(topic), c.unruled).Reason; got != want {
					t.Errorf("%s on %s with %v: got %s, want %s", operation, topic, c.rules, got, want)
				}
			}
		}
	}
}
