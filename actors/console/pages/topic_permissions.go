package pages

import (
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/access"
)

// topicPermissions says who may use a topic.
type topicPermissions struct {
	securityMode
	List  list[*permissionRow]
	Rules list[access.Line]
}

// permissionRow has decisions only if it is on the page that is shown.
type permissionRow struct {
	principal string
	Name      string // as person.Name
	Decisions []decisionShown
	Grounds   []string
}

type decisionShown struct {
	Allowed, Denied bool // Denied is set if an ACL says so, and not if one is only missing.
	DependsOnHost   bool
}

// topicOperations are the columns of the table.
var topicOperations = []struct {
	title     string
	operation acl.Operation
}{
	{"Read", acl.Read}, {"Write", acl.Write}, {"Describe", acl.Describe}, {"Alter", acl.Alter},
	{"Delete", acl.Delete}, {"See configs", acl.DescribeConfigs}, {"Change configs", acl.AlterConfigs},
}

// showTopicPermissions decides as acl explain does, which needs the same permission as listing the ACLs.
func showTopicPermissions(v *pageRequest) (any, error) {
	topic, err := v.topic(withoutGroups)
	if err != nil {
		return nil, err
	}
	v.topicTabs(topic.Name, permissionsTab)
	shown := &topicPermissions{securityMode: v.securityMode()}
	if shown.NoRules {
		return shown, nil
	}
	rules, err := resultOf(v, (&access.ListACLs{On: "topic:" + topic.Name}).Result)
	if err != nil {
		return nil, err
	}
	clusterRules, err := resultOf(v, (&access.ListACLs{On: "cluster"}).Result)
	if err != nil {
		return nil, err
	}
	for _, rule := range clusterRules {
		if rule.Covers(acl.Delete) { // On the cluster, it allows deleting any topic.
			rules = append(rules, rule)
		}
	}
	name := func(row *permissionRow) string { return row.Name }
	columns := []column[*permissionRow]{textColumn("name", "Principal", name).byDefault()}
	for _, column := range topicOperations {
		columns = append(columns, plainColumn[*permissionRow](column.title))
	}
	columns = append(columns, plainColumn[*permissionRow]("Decided by"))
	shown.List = listOf(v, v.principalsOf(rules, topic.Name), name, columns...)
	for _, row := range shown.List.Rows {
		v.decideRow(row, acl.Topic(topic.Name))
	}
	shown.Rules = tableOf(v, "acls", access.Lines(rules),
		textColumn("name", "Principal", func(line access.Line) string { return line.Who }).byDefault(),
		textColumn("operations", "Operations", func(line access.Line) string { return line.May }),
		textColumn("resource", "Resource", func(line access.Line) string { return line.On }),
		textColumn("host", "Host", func(line access.Line) string { return line.From }))
	return shown, nil
}

// principalsOf returns a row for everybody, for each principal of rules and of the topic's tenant, for each
// super user, and for the members of those that are roles. All other users have the permissions of everybody.
func (v *pageRequest) principalsOf(rules []access.Rule, topic string) (rows []*permissionRow) {
	principals := map[string]bool{acl.UserPrefix + everybody: true}
	if owner := v.host.Env.Image().ACLs().OwnerOf(acl.Topic(topic)); owner != nil {
		for _, principal := range owner.Principals() {
			principals[principal] = true
		}
	}
	for _, rule := range rules {
		principals[rule.Principal] = true
	}
	if v.host.May(v.who, acl.DescribeConfigs, acl.Cluster) {
		for _, principal := range v.host.Env.Access().SuperUsers {
			principals[principal] = true
		}
	} else {
		v.note("Super users may be missing: listing them takes the permission DESCRIBE_CONFIGS on the cluster.")
	}
	for member := range v.host.Env.Image().ACLs().Members() {
		if principals[acl.GroupPrefix+member.Group] {
			principals[member.Principal] = true
		}
	}
	for _, principal := range slices.Sorted(maps.Keys(principals)) {
		if strings.HasPrefix(principal, acl.UserPrefix) || strings.HasPrefix(principal, acl.GroupPrefix) {
			rows = append(rows, &permissionRow{principal: principal, Name: access.NameOf(principal)})
		}
	}
	return rows
}

// decideRow fills a row for a client whose address no ACL names. A role is decided as a user who has nothing
// but that role.
func (v *pageRequest) decideRow(row *permissionRow, topic acl.Resource) {
	question := acl.Question{Principal: row.principal}
	if role, isRole := strings.CutPrefix(row.Name, acl.GroupPrefix); isRole {
		question = acl.Question{Principal: acl.UserPrefix + everybody, Groups: acl.NewGroups(role)}
	}
	settings, rules := v.host.Env.Access(), v.host.Env.Image().ACLs()
	decide := func(operation acl.Operation, on acl.Resource) acl.Decision {
		question.Operation = operation
		return settings.Decide(rules, question, on)
	}
	for _, column := range topicOperations {
		decision := decide(column.operation, topic)
		dependsOnHost := decision.Reason != acl.SuperUser && rules.DependsOnHost(question, topic)
		if column.operation == acl.Delete && !decision.Allowed { // This follows request.Env.MayThroughCluster.
			mayChange := !acl.ChangesTrustedTopic(acl.Delete, topic) || decide(acl.Alter, acl.Cluster).Allowed
			if throughCluster := decide(acl.Delete, acl.Cluster); throughCluster.Allowed && mayChange {
				decision = throughCluster
			}
			dependsOnHost = dependsOnHost || rules.DependsOnHost(question, acl.Cluster)
		}
		row.Decisions = append(row.Decisions, decisionShown{
			Allowed: decision.Allowed, Denied: decision.Reason == acl.DenyRule, DependsOnHost: dependsOnHost,
		})
		if ground := groundOf(decision, row.Name); ground != "" && !slices.Contains(row.Grounds, ground) {
			row.Grounds = append(row.Grounds, ground)
		}
	}
}

// groundOf says in a few words what has decided about the principal with a name, or "" if nothing has.
func groundOf(decision acl.Decision, name string) string {
	switch decision.Reason {
	case acl.SuperUser:
		return "super user"
	case acl.OpenUnruled:
		return "open without ACLs"
	case acl.TenantMember:
		return "the topic's tenant"
	case acl.TrustedTopic:
		return "the protection of internal topics"
	case acl.AllowRule, acl.DenyRule:
		switch holder := access.NameOf(decision.Rule.Principal); holder {
		case name:
			return "own ACL"
		case everybody:
			return "ACL of everybody"
		default:
			return "role " + strings.TrimPrefix(holder, acl.GroupPrefix)
		}
	}
	return ""
}
