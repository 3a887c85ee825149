package access

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/show"
)

var (
	errNoTenants = errors.New("the cluster has no tenants: it is Apache Kafka or an older version of Chronik")
	errNoTenant  = errors.New("there is no such tenant, or you may not see it")
)

// Tenant is a tenant with its usage.
type Tenant struct{ tenants.Status }

// OwnsTopic reports whether a topic belongs to the tenant. A tenant that does not exist yet has none.
func (t Tenant) OwnsTopic(name string) bool {
	return t.Prefix != "" && (tenants.Set{&t.Tenant}).OfTopic(name) != nil
}

// TenantLimit is one limit of a tenant with its usage.
type TenantLimit struct {
	Name        string // as the flag of tenant set, with a space for a hyphen
	Used, Limit int64  // A Limit of 0 is none.
	unit        func(int64) string
}

// Limits returns the limits of the tenant, also those that it does not have.
func (t Tenant) Limits() []TenantLimit {
	rate := func(bytes int64) string { return bytesPerSecond(float64(bytes)) }
	return []TenantLimit{
		{"partitions", int64(t.Usage.Partitions), int64(t.Partitions), show.Count},
		{"storage", t.Usage.Storage, t.Storage, show.Bytes},
		{"produce rate", t.Usage.ProduceRate, t.ProduceRate, rate},
		{"consume rate", t.Usage.ConsumeRate, t.ConsumeRate, rate},
	}
}

// String returns the usage beside the limit, such as "3 of 100".
func (l TenantLimit) String() string {
	if l.Limit == 0 {
		return l.unit(l.Used)
	}
	return l.unit(l.Used) + " of " + l.unit(l.Limit)
}

// IsReached reports whether the limit allows no more.
func (l TenantLimit) IsReached() bool { return l.Limit > 0 && l.Used >= l.Limit }

func (l TenantLimit) limitText() string {
	if l.Limit == 0 {
		return unlimited
	}
	return l.unit(l.Limit)
}

// BoundTexts returns the bounds in words, such as "retention.ms at most 60000 (1m 0s)".
func (t Tenant) BoundTexts() (texts []string) {
	for _, key := range slices.Sorted(maps.Keys(t.Bounds)) {
		words := strings.Fields(t.Bounds[key].String())
		for i, word := range words {
			words[i] = ops.ReadableConfig(key, word)
		}
		texts = append(texts, key+" "+strings.Join(words, " "))
	}
	return texts
}

// ListTenants prints the tenants that the user may see.
type ListTenants struct{}

// Result returns the tenants, by name.
func (*ListTenants) Result(s *ops.Session) ([]Tenant, error) {
	client, err := s.Client()
	if err != nil {
		return nil, err
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: admintag.TenantResource}}
	answer, err := request.RequestWith(s.Context, client)
	if err != nil || len(answer.Resources) != 1 {
		return nil, cmp.Or(err, ops.ErrNoAnswer)
	}
	switch err := ops.ErrorOf(answer.Resources[0].ErrorCode, answer.Resources[0].ErrorMessage); {
	// A broker with tenants refuses nobody the list. One without may take the type for a config of the cluster.
	case errors.Is(err, kerr.InvalidRequest), errors.Is(err, kerr.ClusterAuthorizationFailed):
		return nil, errNoTenants
	case err != nil:
		return nil, err
	}
	all := make([]Tenant, len(answer.Resources[0].Configs))
	for i, config := range answer.Resources[0].Configs {
		if err := json.Unmarshal([]byte(*cmp.Or(config.Value, new(""))), &all[i]); err != nil {
			return nil, fmt.Errorf("the tenant %s is malformed: %w", quoted(config.Name), err)
		}
	}
	slices.SortFunc(all, func(a, b Tenant) int { return strings.Compare(a.Name, b.Name) })
	return all, nil
}

// Run lists the tenants.
func (l *ListTenants) Run(s *ops.Session) error {
	all, err := l.Result(s)
	switch {
	case err != nil:
		return err
	case s.JSON:
		return s.Value(all)
	}
	table := s.Table("TENANT", "PREFIX", "TOPICS", "PARTITIONS", "STORAGE", "PRODUCE RATE", "CONSUME RATE")
	for _, t := range all {
		row := []any{t.Name, t.Prefix, t.Usage.Topics}
		for _, limit := range t.Limits() {
			row = append(row, show.Right(limit.String()))
		}
		table.Row(row...)
	}
	return table.End()
}

// findTenant returns the tenant with a name. If there is none, it returns an empty one with that name, and an
// error that wraps errNoTenant.
func findTenant(s *ops.Session, name string) (found Tenant, err error) {
	if err := ops.CheckLineEnds(name); err != nil {
		return found, err
	}
	all, err := new(ListTenants).Result(s)
	found.Name = strings.TrimSpace(name)
	if at := slices.IndexFunc(all, func(t Tenant) bool { return t.Name == found.Name }); at >= 0 {
		return all[at], nil
	}
	return found, cmp.Or(err, fmt.Errorf("%s: %w", quoted(name), errNoTenant))
}

// ShowTenant prints one tenant.
type ShowTenant struct {
	Name string
}

// Run prints the tenant, and the ACLs that let others in if the user may read ACLs.
func (c *ShowTenant) Run(s *ops.Session) error {
	t, err := findTenant(s, c.Name)
	if err != nil {
		return err
	}
	rules, err := new(ListACLs).Result(s)
	var remark string
	switch {
	case errors.Is(err, kerr.SecurityDisabled):
		remark = "Every client may use its names, because access.acls is off."
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		remark = "ACLs may let others in. Listing them takes the permission DESCRIBE on the cluster."
	case err != nil:
		return err
	default:
		if rules = slices.DeleteFunc(rules, func(r Rule) bool { return !t.isOpenedBy(r) }); len(rules) == 0 {
			remark = "No ACL lets others in."
		} else {
			remark = "These ACLs let others in:"
		}
	}
	if s.JSON {
		return s.Value(struct {
			Tenant
			ACLs []Rule `json:"acls"` // null if they cannot be read
		}{t, rules})
	}
	if err := cmp.Or(t.print(s), s.Line("\n%s", remark)); err != nil || len(rules) == 0 {
		return err
	}
	return printRules(s, rules)
}

func (t Tenant) print(s *ops.Session) error {
	lines := []string{
		"tenant:  " + t.Name, "prefix:  " + t.Prefix, "topics:  " + strconv.Itoa(t.Usage.Topics),
		"admins:  " + cmp.Or(strings.Join(printedNames(t.Admins), ", "), "none"),
		"members: " + cmp.Or(strings.Join(printedNames(t.Members), ", "), "none"),
	}
	for _, bound := range t.BoundTexts() {
		lines = append(lines, "bound:   "+bound)
	}
	if t.Mirror != "" {
		lines = append(lines, "mirror:  "+t.Mirror)
	}
	for _, line := range append(lines, "") {
		if err := s.Line("%s", show.Text(line)); err != nil {
			return err
		}
	}
	table := s.Table("RESOURCE", "USED", "LIMIT")
	for _, limit := range t.Limits() {
		table.Row(limit.Name, show.Right(limit.unit(limit.Used)), show.Right(limit.limitText()))
	}
	return table.End()
}

// NamesOf returns principals as they are typed.
func NamesOf(principals []string) (names []string) {
	for _, principal := range principals {
		names = append(names, NameOf(principal))
	}
	return names
}

// printedNames is NamesOf for a list in a line. It quotes the names that could be read as several.
func printedNames(principals []string) []string {
	names := NamesOf(principals)
	for i, name := range names {
		if strings.ContainsAny(name, `, "`) {
			names[i] = strconv.Quote(name)
		}
	}
	return names
}

// isOpenedBy reports whether an ACL lets a principal that the tenant does not name reach any of its names.
// Permissions on the cluster do that too: they list groups, create and delete topics, and change ACLs.
func (t Tenant) isOpenedBy(r Rule) bool {
	if r.Permission != kmsg.ACLPermissionTypeAllow || slices.Contains(t.Principals(), r.Principal) {
		return false
	}
	prefixes := []string{t.Prefix}
	switch r.Type {
	case kmsg.ACLResourceTypeTopic:
		prefixes = append(t.TopicPrefixes(), acl.SubjectPrefix+t.Prefix)
	case kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeTransactionalId:
	default:
		return r.Type == kmsg.ACLResourceTypeCluster && r.Operation != kmsg.ACLOperationIdempotentWrite
	}
	return slices.ContainsFunc(prefixes, func(prefix string) bool {
		if r.Pattern == kmsg.ACLResourcePatternTypePrefixed {
			return strings.HasPrefix(r.Name, prefix) || strings.HasPrefix(prefix, r.Name)
		}
		return strings.HasPrefix(r.Name, prefix) || r.Name == wildcard
	})
}

// alterTenant stores a tenant, or deletes it if t is nil.
func alterTenant(s *ops.Session, name string, t *tenants.Tenant, validateOnly bool) error {
	client, err := s.Client()
	if err != nil {
		return err
	}
	config := kmsg.IncrementalAlterConfigsRequestResourceConfig{
		Name: admintag.TenantConfig, Op: kmsg.IncrementalAlterConfigOpDelete,
	}
	if t != nil {
		config.Op, config.Value = kmsg.IncrementalAlterConfigOpSet, new(t.String())
		if len(*config.Value) > maxStringBytes {
			return ops.Misuse("the tenant would have more than %d bytes; a role can stand for many members",
				maxStringBytes)
		}
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.ValidateOnly = validateOnly
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: admintag.TenantResource, ResourceName: name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{config},
	}}
	answer, err := request.RequestWith(s.Context, client)
	if err != nil || len(answer.Resources) != 1 {
		return cmp.Or(err, ops.ErrNoAnswer)
	}
	err = ops.ErrorOf(answer.Resources[0].ErrorCode, answer.Resources[0].ErrorMessage)
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return ops.Refused(kerr.ClusterAuthorizationFailed,
			"this takes the permission ALTER on the cluster; the admins of a tenant may change only its members")
	}
	return err
}

// DeleteTenant deletes a tenant, and leaves what it owns.
type DeleteTenant struct {
	Name string
	Yes  bool // Skip the confirmation.
}

// Run asks, and deletes the tenant.
func (d *DeleteTenant) Run(s *ops.Session) error { return s.Perform(d, d.Yes) }

// Plan implements ops.Change.
func (d *DeleteTenant) Plan(s *ops.Session) (*ops.Plan, error) {
	t, err := findTenant(s, d.Name)
	if err == nil {
		err = alterTenant(s, t.Name, nil, true)
	}
	if err != nil {
		return nil, err
	}
	return &ops.Plan{
		Question: "Delete tenant " + t.Name + "?", Verb: "Delete", Final: true, Harms: []string{t.release()},
		State: show.Digest(t.Version), Done: "The tenant was deleted.",
		Send: func() error {
			switch err := alterTenant(s, t.Name, nil, false); {
			case err != nil:
				return err
			case s.JSON:
				return s.Value(t)
			}
			return s.Line("tenant %s deleted", t.Name)
		},
	}, nil
}

// release says what happens to the names that the tenant gives up.
func (t Tenant) release() string {
	return fmt.Sprintf("The tenant gives up the prefix %s, with %s. Nothing is deleted, but its limits and "+
		"members stop counting there, and access.open_unruled opens what has no ACL to everybody.", t.Prefix,
		show.Counted(t.Usage.Topics, "topic", "topics"))
}
