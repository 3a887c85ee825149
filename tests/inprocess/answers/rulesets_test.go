package answers

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
)

// requestsPerSet requests have two decisions each: about their resource, and about some resource of its type.
const requestsPerSet = 8

// ruleSet is a configuration, ACLs, and requests of User:ann, who is in the groups "stored" and "claimed".
type ruleSet struct {
	access   request.Access
	acls     []acl.Binding
	requests []accessRequest
}

type accessRequest struct {
	host      string
	operation acl.Operation
	on        acl.Resource
}

var (
	resourceNames = strings.Fields("a ab abc abcd abd b ba A a* ä äö h hard hardcode")
	principals    = strings.Fields("User:ann User:ann User:ann User:* User:* User:bob User:an User:Ann User:a* user:ann")
	roles         = strings.Fields("Group:stored Group:claimed Group:other Group:ann Group:* User:stored")
	clientHosts   = strings.Fields(`10.1.2.3 10.1.2.0 10.1.2.127 10.1.2.128 10.255.255.255 11.0.0.0 192.168.0.1 ::ffff:10.1.2.3
		::1 2001:db8::1 2001:db8:8000:: 2001:db9::1 fe80::1%1`)
	ruleHosts = strings.Fields(`10.1.2.3 192.168.0.1 0:0:0:0:0:0:0:1 2001:db8:0:0:0:0:0:1 0.0.0.0/0 10.0.0.0/8 10.1.2.0/25
		10.1.2.2/31 10.1.2.3/32 128.0.0.0/1 010.001.002.000/24 10.0.0.0/08 ::/0 ::/64 ::1/128 2001:db8::/32 2001:DB8:0::/33
		[2001:db8::]/32 2001:db8::/+32 2001:db8::/032 fe80::/10 fe80::%2/64
		localhost 10.1.2.* 010.1.2.3 10.0.0.0/33 10.0.0.0/008 10.0.0.0/+8 10.0.0/8 10.0.0.256/8 10.0.0.0/ ::/129 ::/-1`)
)

// dice uses only the generator's raw numbers, which are the same in all versions of Go.
type dice struct{ *rand.PCG }

func (d dice) below(n int) int { return int(d.Uint64() % uint64(n)) }

func oneOf[T any](d dice, values ...T) T { return values[d.below(len(values))] }

func (d dice) operation() acl.Operation {
	return acl.Read + acl.Operation(d.below(int(acl.DescribeTokens-acl.Read)+1))
}

func (d dice) resource(usual acl.ResourceType, names ...string) acl.Resource {
	if kind := oneOf(d, usual, usual, usual, usual, kmsg.ACLResourceTypeTopic); kind != acl.Cluster.Type {
		return acl.Resource{Type: kind, Name: oneOf(d, names...)}
	}
	return acl.Cluster
}

func (d dice) ruleHost() string {
	return oneOf(d, "*", "*", "*", oneOf(d, ruleHosts...), oneOf(d, ruleHosts...),
		fmt.Sprint("10.1.2.3/", d.below(33)), fmt.Sprint("2001:db8::1/", d.below(129)))
}

// generateRuleSet prefers one resource type and one operation, so that ACLs and requests often meet. Every fourth
// set names groups.
func generateRuleSet(number int) (s ruleSet) {
	d, named := dice{rand.NewPCG(uint64(number), 1276)}, principals
	kind, usual := kmsg.ACLResourceTypeTopic+acl.ResourceType(d.below(6)), d.operation()
	if number%4 == 0 {
		named = slices.Concat(principals[2:6], roles)
	}
	s.access = request.Access{Enforced: true, Unruled: d.below(3) == 0, SuperUsers: []string{"User:root"}}
	if d.below(10) == 0 {
		s.access.SuperUsers[0] = oneOf(d, named...)
	}
	for range d.below(25) {
		var b acl.Binding
		b.Resource = d.resource(kind, append([]string{"*", "*", "*"}, resourceNames...)...)
		b.Kind = oneOf(d, kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLResourcePatternTypePrefixed)
		b.Principal, b.Host = oneOf(d, named...), d.ruleHost()
		b.Operation = oneOf(d, usual, kmsg.ACLOperationAll, d.operation())
		b.Permission = oneOf(d, kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny)
		s.acls = append(s.acls, b)
	}
	for range requestsPerSet {
		operation := oneOf(d, usual, usual, usual, acl.Describe, acl.DescribeConfigs, d.operation())
		s.requests = append(s.requests, accessRequest{oneOf(d, clientHosts...), operation, d.resource(kind, resourceNames...)})
	}
	return s
}

// withoutGroups translates for Kafka, which has no groups: a rule for a group of ann means the same as one for ann.
var withoutGroups = strings.NewReplacer("Group:stored", "User:ann", "Group:claimed", "User:ann")

// script returns the set as the input of testdata/Decisions.java.
func (s ruleSet) script() string {
	lines := []string{fmt.Sprintln("set", withoutGroups.Replace(s.access.SuperUsers[0]), s.access.Unruled)}
	for _, b := range s.acls {
		line := fmt.Sprintln("acl", int(b.Type), b.Name, int(b.Operation), b.Host, withoutGroups.Replace(b.Principal), b.Kind, b.Permission)
		if !slices.Contains(lines, line) { // Kafka's authorizer refuses duplicates.
			lines = append(lines, line)
		}
	}
	for _, r := range s.requests {
		lines = append(lines, fmt.Sprintln("ask", int(r.on.Type), r.on.Name, int(r.operation), r.host))
	}
	return strings.Join(lines, "")
}
