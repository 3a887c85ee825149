package access

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// unlimited is the word that removes a limit or a bound.
const unlimited = "unlimited"

// The node that describes a tenant can lack its last change for a moment, so an outdated one is read again.
const tenantReads, tenantReadPause = 50, 100 * time.Millisecond

// SetTenant creates or changes a tenant. A nil field leaves its value alone.
type SetTenant struct {
	Name          string
	Prefix        *string
	Partitions    *string // "unlimited" removes this or any other limit.
	Storage       *string // such as "50GiB"
	ProduceRate   *string // bytes per second
	ConsumeRate   *string
	Bounds        []string // such as "retention.ms=1h..7d"
	Members       []string // The users and Group:NAME to add.
	Admins        []string
	RemoveMembers []string
	RemoveAdmins  []string
	Yes           bool // Do not ask before a change that opens existing topics.
}

// Run makes the change.
func (c *SetTenant) Run(s *ops.Session) error { return s.Perform(c, c.Yes) }

// Plan implements ops.Change.
func (c *SetTenant) Plan(s *ops.Session) (*ops.Plan, error) {
	before, next, err := c.validated(s)
	for reads := 1; errors.Is(err, kerr.InvalidUpdateVersion) && reads < tenantReads; reads++ {
		if err = backoff.Sleep(s.Context, tenantReadPause); err == nil {
			before, next, err = c.validated(s)
		}
	}
	if err != nil {
		return nil, err
	}
	client, err := s.Client()
	if err != nil {
		return nil, err
	}
	changes := tenantChanges(before, next)
	says := "tenant " + next.Name + ": " + cmp.Or(strings.Join(changes, "; "), "nothing changed")
	plan := &ops.Plan{
		Question: "Set tenant " + next.Name + "?", Verb: "Set", Facts: changes, Done: says,
		State: show.Digest(before.Version),
	}
	if next.Prefix != before.Prefix {
		if err := planPrefix(s, client, plan, before, &next); err != nil {
			return nil, err
		}
	}
	if err := c.planPrincipals(s, client, plan, before, next); err != nil {
		return nil, err
	}
	for i, limit := range next.Limits() {
		if limit.IsReached() && (limit.Limit != before.Limits()[i].Limit || next.Prefix != before.Prefix) {
			s.Note("The tenant has reached its limit of %s: %s. Nothing is deleted, but it gets no more.",
				limit.Name, limit)
		}
	}
	if next.Usage.Topics > 0 && len(next.Bounds) > 0 && !maps.Equal(before.Bounds, next.Bounds) {
		s.Note("Existing topics keep their configs, also outside the bounds.")
	}
	plan.Send = func() (err error) {
		if len(changes) > 0 {
			err = alterTenant(s, next.Name, &next.Tenant, false)
		}
		switch next.Version = 0; { // The cluster has given it another one.
		case err != nil:
			return err
		case s.JSON:
			return s.Value(struct {
				tenants.Tenant
				Changed bool `json:"changed"`
			}{next.Tenant, len(changes) > 0})
		}
		return s.Line("%s", show.Text(says))
	}
	return plan, nil
}

// validated returns the tenant before and after the change, which the cluster would accept.
func (c *SetTenant) validated(s *ops.Session) (before, next Tenant, err error) {
	before, err = findTenant(s, c.Name)
	if errors.Is(err, errNoTenant) && c.Prefix == nil {
		return before, next, ops.Misuse("%v; a new one needs --prefix", err)
	} else if err != nil && !errors.Is(err, errNoTenant) {
		return before, next, err
	}
	next = before
	if err := c.apply(&next.Tenant); err != nil {
		return before, next, err
	}
	if err := next.Check(); err != nil {
		return before, next, ops.Misuse("%s", *protocol.MessageOf(err))
	}
	return before, next, alterTenant(s, next.Name, &next.Tenant, true)
}

// apply changes a tenant, and leaves alone the lists and the map that it had.
func (c *SetTenant) apply(t *tenants.Tenant) error {
	if c.Prefix != nil {
		t.Prefix = strings.TrimSpace(*c.Prefix)
	}
	partitions := int64(t.Partitions)
	t.Bounds = maps.Collect(maps.All(t.Bounds))
	err := cmp.Or(
		setLimit(&partitions, "--partitions", c.Partitions, ops.ParseNumber),
		setLimit(&t.Storage, "--storage", c.Storage, ops.ParseBytes),
		setLimit(&t.ProduceRate, "--produce-rate", c.ProduceRate, parseRate),
		setLimit(&t.ConsumeRate, "--consume-rate", c.ConsumeRate, parseRate),
		setPrincipals(&t.Members, c.Members, c.RemoveMembers), setPrincipals(&t.Admins, c.Admins, c.RemoveAdmins))
	t.Partitions = int(min(partitions, math.MaxInt32))
	for _, bound := range c.Bounds {
		err = cmp.Or(err, setBound(t.Bounds, bound))
	}
	return err
}

func parseRate(text string) (int64, error) { return ops.ParseBytes(strings.TrimSuffix(text, "/s")) }

func isUnlimited(text string) bool { return strings.EqualFold(strings.TrimSpace(text), unlimited) }

// setLimit refuses 0, which the cluster would take for no limit.
func setLimit(limit *int64, flag string, text *string, parse func(string) (int64, error)) (err error) {
	switch {
	case text == nil:
	case isUnlimited(*text):
		*limit = 0
	default:
		if *limit, err = parse(strings.TrimSpace(*text)); err != nil {
			return ops.Misuse("%s: %v", flag, err)
		} else if *limit <= 0 {
			return ops.Misuse("%s: a limit is greater than 0; %s removes it", flag, unlimited)
		}
	}
	return nil
}

// setBound takes CONFIG=MIN..MAX, of which one end may be missing, or CONFIG=unlimited.
func setBound(bounds map[string]tenants.Bound, text string) error {
	key, value, _ := strings.Cut(text, "=")
	key = strings.TrimSpace(key)
	least, most, isRange := strings.Cut(value, "..")
	switch definition := kafkaconfig.Topic.Lookup(key); {
	case definition == nil:
		return ops.Misuse("--bound: %s is no topic config", quoted(key))
	case isUnlimited(value):
		delete(bounds, key)
		return nil
	case definition.Type != kafkaconfig.Int && definition.Type != kafkaconfig.Long:
		return ops.Misuse("--bound: only a config that is a whole number has bounds, and %s is none", key)
	case !isRange:
		return ops.Misuse("--bound: write %[1]s=MIN..MAX, %[1]s=MIN.., %[1]s=..MAX or %[1]s=unlimited", key)
	}
	parse := func(end string) (int64, error) {
		number, err := ops.ParseConfig(kafkaconfig.Topic, key, end)
		if err != nil {
			return 0, err
		}
		return ops.ParseNumber(number)
	}
	var bound tenants.Bound
	var err error
	if least = strings.TrimSpace(least); least != "" {
		if bound.Min, err = parse(least); err != nil {
			return ops.Misuse("--bound: %v", err)
		}
	}
	if strings.TrimSpace(most) != "" {
		err = setLimit(&bound.Max, "--bound", &most, parse)
	}
	bounds[key] = bound
	return err
}

func setPrincipals(list *[]string, add, remove []string) error {
	next, removed := slices.Clone(*list), map[string]bool{}
	for _, name := range remove {
		principal, err := newPrincipal(name)
		if slices.Contains(next, principalOf(name)) { // The very name comes first: other tools can store any.
			principal = principalOf(name)
		} else if err != nil {
			return err
		}
		removed[principal] = true
	}
	for _, name := range add {
		switch principal, err := newPrincipal(name); {
		case err != nil:
			return err
		case looksLikeList(name) && !hasType(strings.TrimSpace(name)):
			return ops.Misuse("%s may be several users or one: add each by itself, or write %s for one",
				quoted(name), quoted(principal))
		case removed[principal]:
			return ops.Misuse("%s is both added and removed", quoted(name))
		case !slices.Contains(next, principal):
			next = append(next, principal)
		}
	}
	*list = slices.DeleteFunc(next, func(principal string) bool { return removed[principal] })
	return nil
}

// tenantChanges returns a few words for each difference between two states of a tenant.
func tenantChanges(before, next Tenant) (changes []string) {
	if next.Prefix != before.Prefix {
		changes = append(changes, "prefix "+next.Prefix)
	}
	for i, limit := range next.Limits() {
		if limit.Limit != before.Limits()[i].Limit {
			changes = append(changes, limit.Name+" "+limit.limitText())
		}
	}
	for _, key := range slices.Sorted(maps.Keys(before.Bounds)) {
		if _, stays := next.Bounds[key]; !stays {
			changes = append(changes, key+" "+unlimited)
		}
	}
	changes = append(changes, missingFrom(before.BoundTexts(), next.BoundTexts())...)
	describe := func(principals []string, what string) {
		if len(principals) > 0 {
			changes = append(changes, listed(printedNames(principals))+" "+what)
		}
	}
	describe(missingFrom(before.Admins, next.Admins), "added as admin")
	describe(missingFrom(next.Admins, before.Admins), "removed as admin")
	describe(missingFrom(before.Members, next.Members), "added as member")
	describe(missingFrom(next.Members, before.Members), "removed as member")
	return changes
}

// missingFrom returns those of the texts that a list lacks.
func missingFrom(list, texts []string) []string {
	return slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return slices.Contains(list, text) })
}

// planPrefix says which names change their owner, and counts the topics and partitions of the new prefix.
func planPrefix(s *ops.Session, client *kgo.Client, plan *ops.Plan, before Tenant, next *Tenant) error {
	topics, err := kadm.NewClient(client).ListTopics(s.Context)
	if err != nil {
		return err
	}
	next.Usage = tenants.Usage{}
	var gained []string
	for _, topic := range topics.Sorted() {
		if next.OwnsTopic(topic.Topic) {
			next.Usage.Topics++
			next.Usage.Partitions += len(topic.Partitions)
			if !before.OwnsTopic(topic.Topic) {
				gained = append(gained, topic.Topic)
			}
		}
	}
	if before.Prefix != "" {
		plan.Harms = append(plan.Harms, before.release())
	}
	plan.State = show.Digest(plan.State, gained)
	gains := "The tenant takes over the existing " + ops.Named(gained, "topic", "topics")
	switch {
	case len(gained) == 0:
	case len(next.Principals()) > 0:
		plan.Harms = append(plan.Harms, gains+", which its members can then read and write.")
	default:
		plan.Warnings = append(plan.Warnings, gains+". Its limits hold there, and access.open_unruled does not.")
	}
	return nil
}

// planPrincipals points out names that may be misspelt or still have access, and a grant to anonymous
// clients.
func (c *SetTenant) planPrincipals(s *ops.Session, client *kgo.Client, plan *ops.Plan, before, next Tenant,
) error {
	for _, name := range slices.Concat(c.RemoveMembers, c.RemoveAdmins) {
		switch principal := principalOf(strings.TrimSpace(name)); {
		case slices.Contains(next.Admins, principal):
			s.Note("%s is still an admin of the tenant.", quoted(name))
		case slices.Contains(next.Members, principal):
			s.Note("%s is still a member of the tenant.", quoted(name))
		case !slices.Contains(before.Principals(), principal):
			s.Note("The tenant does not name %s. Check the spelling, and the roles that it names.", quoted(name))
		}
	}
	added := slices.Concat(missingFrom(before.Admins, next.Admins), missingFrom(before.Members, next.Members))
	if len(added) == 0 {
		return nil
	}
	for _, name := range slices.Concat(c.Members, c.Admins) {
		if err := checkNotRole(s, client, strings.TrimSpace(name)); err != nil {
			return err
		}
	}
	known, err := preview(s, client, plan, acl.Proposal{About: added})
	for _, principal := range added {
		noteUnknown(s, known, principal)
		if principal == anonymous || known.Principals[principal].HasAnonymous {
			plan.Harms = append(plan.Harms,
				fmt.Sprintf("Every client that has not logged in then belongs to the tenant %s.", next.Name))
		}
	}
	return err
}
