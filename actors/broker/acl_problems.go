package broker

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/protocol"
)

// maxNamedACLs bounds the unusable ACLs that the status names one by one.
const maxNamedACLs = 10

// aclProblems returns a sentence for each stored ACL that can match no client.
func aclProblems(rules acl.Set) (problems []string) {
	named, total := rules.Unusable(maxNamedACLs)
	for _, one := range named {
		problems = append(problems, fmt.Sprintf("the ACL %s matches no client. %s. Add the rule that was meant, "+
			"then delete this one with acl remove", one, *protocol.MessageOf(one.CheckUsable())))
	}
	if more := total - len(named); more == 1 {
		problems = append(problems, "1 more ACL matches no client; acl list marks it")
	} else if more > 1 {
		problems = append(problems, fmt.Sprintf("%d more ACLs match no client; acl list marks them", more))
	}
	return problems
}
