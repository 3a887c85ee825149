package access

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/protocol"
)

// subjectWord is the type in subject:NAME, which names a subject of the schema registry.
const subjectWord = "subject"

// subjectNamed returns the resource of a subject, or of all subjects with a prefix if name ends with a star.
func subjectNamed(name string) (resource, error) {
	on, err := named(kmsg.ACLResourceTypeTopic, name)
	if err != nil {
		return resource{}, err
	}
	if name == wildcard {
		on.Name, on.Pattern = "", kmsg.ACLResourcePatternTypePrefixed
	}
	on.Name = acl.SubjectPrefix + on.Name
	return on, checkLength(on.Name)
}

func describeSubjects(name string, pattern kmsg.ACLResourcePatternType) string {
	switch {
	case pattern != kmsg.ACLResourcePatternTypePrefixed:
		return "subject " + name
	case name == "":
		return "all subjects"
	}
	return "subjects " + name + wildcard
}

// subjectGrants returns the grants of an operation on the subjects of the purpose.
func (p *Purpose) subjectGrants(operation kmsg.ACLOperation) ([]grant, error) {
	var all []grant
	for _, name := range p.Subjects {
		if strings.EqualFold(strings.TrimSpace(p.What), toGroup) {
			return nil, ops.Misuse("--subject does not go with group")
		}
		on, err := subjectNamed(name)
		if err != nil {
			return nil, err
		}
		all = append(all, grant{operation, on})
	}
	return all, nil
}

// resourceOrSubject returns the one resource of a command that takes either a resource or --subject.
func resourceOrSubject(on, subject string) (string, error) {
	switch {
	case subject == "":
		return on, nil
	case on != "":
		return "", ops.Misuse("name either %s or the subject %s, not both", quoted(on), quoted(subject))
	}
	return subjectWord + ":" + subject, nil
}

// checkSubjectRules refuses rules on subjects that can match no request. The cluster would refuse them too,
// but would create the other rules of the same command.
func checkSubjectRules(rules []Rule) error {
	for _, one := range rules {
		binding := one.Binding()
		if _, isSubject := binding.Subject(); !isSubject {
			continue
		}
		if err := binding.CheckUsable(); err != nil {
			return ops.Misuse("%s", *protocol.MessageOf(err))
		}
	}
	return nil
}
