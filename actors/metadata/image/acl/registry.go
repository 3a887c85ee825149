package acl

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// SubjectPrefix begins the name of a topic resource that stands for a subject of the schema registry. No
// topic can have such a name. A new resource type would break Kafka's tools and older brokers.
const SubjectPrefix = "/subjects/"

// Subject returns the resource of a subject of the schema registry.
func Subject(name string) Resource { return Topic(SubjectPrefix + name) }

// Subject returns the name of the registry subject that r stands for, and false if r is another resource.
func (r Resource) Subject() (string, bool) {
	name, found := strings.CutPrefix(r.Name, SubjectPrefix)
	return name, found && r.Type == kmsg.ACLResourceTypeTopic
}

// subjectOperations are the operations that the registry authorizes on a subject.
var subjectOperations = []Operation{
	kmsg.ACLOperationAll, Describe, Read, Write, Delete, DescribeConfigs, AlterConfigs,
}

// checkSubject returns why an ACL on registry subjects can match no request. It accepts all other ACLs.
func (b Binding) checkSubject() error {
	switch name, isSubject := b.Subject(); {
	case !isSubject:
	case b.Kind == kmsg.ACLResourcePatternTypeLiteral && (name == "" || name == wildcard):
		return invalid("The ACL for all subjects is the PREFIXED pattern %s", SubjectPrefix)
	case strings.HasPrefix(name, ":.:"):
		return invalid("ACLs name the subjects of the default context without :.:")
	case !slices.Contains(subjectOperations, b.Operation):
		return invalid("Subjects have no operation %s, only %v", b.Operation, subjectOperations)
	}
	return nil
}

// matchResource looks at the ACLs of one resource. A client that may write to a registry subject may also
// read it unless that is denied, because serializers look schemas up as well as register them.
func (s Set) matchResource(who *subject, operation Operation, on Resource) match {
	pattern := Pattern{on, kmsg.ACLResourcePatternTypeLiteral}
	m := s.match(who, operation, pattern)
	if _, isSubject := on.Subject(); isSubject && operation == Read && m.rule == nil {
		if write := s.match(who, Write, pattern); !write.denied() {
			return write
		}
	}
	return m
}
