package access

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// Quota holds the limits of one quota entity.
type Quota struct {
	Entity []entityPart       `json:"entity"`
	Limits map[string]float64 `json:"limits"` // by Kafka's names
}

// For names who has the quota, in the words of quota list.
func (q *Quota) For() string {
	var entity kadm.ClientQuotaEntity
	for _, part := range q.Entity {
		entity = append(entity, kadm.ClientQuotaEntityComponent(part))
	}
	return entityName(entity)
}

// Limit is a line of a quota in words: "write", "10 MB/s".
type Limit struct{ What, Value string }

// Limited returns what a quota limits.
func (q *Quota) Limited() []Limit {
	var all []Limit
	for _, limit := range limits {
		if value, set := q.Limits[limit.kafka]; set {
			all = append(all, Limit{strings.ToLower(limit.title), limit.unit(value)})
		}
	}
	return all
}

type entityPart struct {
	Type string  `json:"type"`
	Name *string `json:"name"` // null: all that have no quota of their own
}

func quotaOf(entity kadm.ClientQuotaEntity) Quota {
	one := Quota{Entity: []entityPart{}, Limits: map[string]float64{}}
	for _, part := range entity {
		one.Entity = append(one.Entity, entityPart(part))
	}
	return one
}

// limits are what can be limited, in the order of the table.
var limits = []struct {
	title, kafka string
	unit         func(float64) string
}{
	{"WRITE", "producer_byte_rate", bytesPerSecond},
	{"READ", "consumer_byte_rate", bytesPerSecond},
	{"CPU", "request_percentage", func(percent float64) string { return plain(percent) + " %" }},
	{"CHANGES", "controller_mutation_rate", func(count float64) string { return plain(count) + "/s" }},
	{"CONNECTIONS", "connection_creation_rate", func(count float64) string { return plain(count) + "/s" }},
}

func bytesPerSecond(bytes float64) string { return show.Bytes(int64(bytes)) + "/s" }

func plain(number float64) string { return strconv.FormatFloat(number, 'f', -1, 64) }

func printQuotas(s *ops.Session, quotas []Quota) error {
	titles := []string{"FOR"}
	for _, limit := range limits {
		titles = append(titles, limit.title)
	}
	table := s.Table(titles...)
	for _, one := range quotas {
		row := []any{one.For()}
		for _, limit := range limits {
			text := ""
			if value, set := one.Limits[limit.kafka]; set {
				text = limit.unit(value)
			}
			row = append(row, show.Right(text))
		}
		table.Row(row...)
	}
	return table.End()
}

// quotasOf returns the quotas of exactly this entity if strict is set, and otherwise of all entities that
// include it. An empty entity matches all.
func quotasOf(
	s *ops.Session, client *kadm.Client, entity kadm.ClientQuotaEntity, strict bool,
) ([]Quota, error) {
	var wanted []kadm.DescribeClientQuotaComponent
	for _, part := range entity {
		one := kadm.DescribeClientQuotaComponent{Type: part.Type, MatchName: part.Name}
		if part.Name == nil {
			one.MatchType = kmsg.QuotasMatchTypeDefault
		}
		wanted = append(wanted, one)
	}
	found, err := client.DescribeClientQuotas(s.Context, strict, wanted)
	if err != nil {
		return nil, err
	}
	quotas := []Quota{}
	for _, described := range found {
		one := quotaOf(described.Entity)
		for _, value := range described.Values {
			one.Limits[value.Key] = value.Value
		}
		quotas = append(quotas, one)
	}
	slices.SortFunc(quotas, func(a, b Quota) int {
		return cmp.Or(cmp.Compare(a.Entity[0].Type, b.Entity[0].Type), strings.Compare(a.For(), b.For()))
	})
	return quotas, nil
}

// ListQuotas prints quotas.
type ListQuotas struct {
	Of []string // The quota entity: user=NAME, client=ID or ip=ADDRESS.
}

// Result returns the quotas.
func (l *ListQuotas) Result(s *ops.Session) ([]Quota, error) {
	client, err := s.Admin()
	if err != nil {
		return nil, err
	}
	_, found, err := findQuotas(s, client, l.Of, false)
	return found, err
}

// findQuotas is quotasOf for the words of an entity. It tries the very names first, since other tools can
// store any.
func findQuotas(
	s *ops.Session, client *kadm.Client, words []string, strict bool,
) (kadm.ClientQuotaEntity, []Quota, error) {
	entity, err := entityOf(words)
	if err != nil {
		return nil, nil, err
	}
	found, err := quotasOf(s, client, entity, strict)
	if normal, invalid := newEntity(words); err == nil && len(found) == 0 && invalid == nil &&
		entityName(normal) != entityName(entity) {
		entity = normal
		found, err = quotasOf(s, client, entity, strict)
	}
	return entity, found, err
}

// Run lists the quotas.
func (l *ListQuotas) Run(s *ops.Session) error {
	quotas, err := l.Result(s)
	switch {
	case err != nil:
		return err
	case s.JSON:
		return s.Value(quotas)
	}
	return printQuotas(s, quotas)
}

// SetQuota changes the limits that are given and leaves the others.
type SetQuota struct {
	Of          []string // The quota entity: user=NAME, client=ID or ip=ADDRESS.
	Write       string   // producer_byte_rate, such as "10MB". "unlimited" removes this or any other limit.
	Read        string   // consumer_byte_rate
	CPU         string   // request_percentage
	Changes     string   // controller_mutation_rate
	Connections string   // connection_creation_rate
}

// entry builds the entry of the AlterClientQuotas request.
func (q *SetQuota) entry() (entry kadm.AlterClientQuotaEntry, err error) {
	if entry.Entity, err = newEntity(q.Of); err != nil {
		return entry, err
	}
	var parts []quotas.Part
	for _, part := range entry.Entity {
		parts = append(parts, quotas.Part(part))
	}
	entity, err := quotas.EntityOf(parts...)
	if err != nil {
		return entry, ops.Refused(kerr.InvalidRequest, *protocol.MessageOf(err))
	}
	for i, text := range []string{q.Write, q.Read, q.CPU, q.Changes, q.Connections} {
		if text == "" {
			continue
		}
		operation, err := limitOf(limits[i].kafka, text, i < 2)
		if err != nil {
			return entry, ops.Misuse("--%s: %v", strings.ToLower(limits[i].title), err)
		}
		if _, err = quotas.CheckKey(entity, operation.Key); err == nil && !operation.Remove {
			_, err = quotas.Check(entity, operation.Key, operation.Value)
		}
		if err != nil {
			return entry, ops.Refused(kerr.InvalidRequest, *protocol.MessageOf(err))
		}
		entry.Ops = append(entry.Ops, operation)
	}
	if len(entry.Ops) == 0 {
		return entry, ops.Misuse("nothing to limit: give --write, --read, --cpu, --changes or --connections")
	}
	return entry, nil
}

// Run sets the limits.
func (q *SetQuota) Run(s *ops.Session) error { return s.Perform(q, false) }

// Plan implements ops.Change.
func (q *SetQuota) Plan(s *ops.Session) (*ops.Plan, error) {
	entry, err := q.entry()
	if err != nil {
		return nil, err
	}
	connection, err := clientFor(s, acl.AlterConfigs)
	if err != nil {
		return nil, err
	}
	client, says := kadm.NewClient(connection), sentenceOf(entry)
	plan := &ops.Plan{Question: "Set this quota?", Verb: "Set", Facts: []string{"For " + says + "."}, Done: says}
	if !s.Lacks(acl.DescribeConfigs, acl.Cluster) {
		if now, _ := quotasOf(s, client, entry.Entity, true); len(now) > 0 { // The change works without them.
			plan.Facts, plan.State = append(plan.Facts, now[0].untilNow()), show.Digest(now[0].Limits)
		}
	}
	plan.Facts = append(plan.Facts, "Clients that exceed it are throttled.")
	plan.Send = func() error {
		switch err := alterQuota(s, client, entry); {
		case err != nil:
			return err
		case s.JSON:
			return s.Value(q.changed(entry))
		}
		return s.Line("%s", show.Text(says))
	}
	return plan, nil
}

func (q *Quota) untilNow() string {
	var texts []string
	for _, limit := range q.Limited() {
		texts = append(texts, limit.What+" "+limit.Value)
	}
	return "Until now: " + strings.Join(texts, ", ") + "."
}

// sentenceOf says what a change does: "user ann: write 10 MB/s, unlimited read, on each node".
func sentenceOf(entry kadm.AlterClientQuotaEntry) string {
	var texts []string
	for _, one := range entry.Ops {
		for _, limit := range limits {
			if limit.kafka == one.Key && one.Remove {
				texts = append(texts, "unlimited "+strings.ToLower(limit.title))
			} else if limit.kafka == one.Key {
				texts = append(texts, strings.ToLower(limit.title)+" "+limit.unit(one.Value))
			}
		}
	}
	return entityName(entry.Entity) + ": " + strings.Join(texts, ", ") + ", on each node"
}

// changed is what is printed for a program: the limits that were set.
func (q *SetQuota) changed(entry kadm.AlterClientQuotaEntry) Quota {
	one := quotaOf(entry.Entity)
	for _, operation := range entry.Ops {
		if !operation.Remove {
			one.Limits[operation.Key] = operation.Value
		}
	}
	return one
}

// limitOf reads a limit; unlimited removes it.
func limitOf(key, text string, isSize bool) (kadm.AlterClientQuotaOp, error) {
	text = strings.TrimSuffix(strings.TrimSpace(text), "/s")
	size, err := config.ParseSize(text)
	if err == nil && size == config.Unlimited {
		return kadm.AlterClientQuotaOp{Key: key, Remove: true}, nil
	}
	if isSize {
		bytes, err := ops.ParseBytes(strings.TrimSpace(text))
		return kadm.AlterClientQuotaOp{Key: key, Value: float64(bytes)}, err
	}
	number, err := strconv.ParseFloat(strings.TrimSpace(strings.TrimSuffix(text, "%")), 64)
	if err != nil {
		return kadm.AlterClientQuotaOp{}, fmt.Errorf("%s is no number", quoted(text))
	}
	return kadm.AlterClientQuotaOp{Key: key, Value: number}, nil
}

// alterQuota changes the limits of one entity.
func alterQuota(s *ops.Session, client *kadm.Client, entry kadm.AlterClientQuotaEntry) error {
	answers, err := client.AlterClientQuotas(s.Context, []kadm.AlterClientQuotaEntry{entry})
	if err != nil {
		return err
	}
	for _, one := range answers {
		return ops.Refused(one.Err, one.ErrMessage)
	}
	return ops.ErrNoAnswer
}

// DeleteQuota removes all limits of an entity.
type DeleteQuota struct {
	Of  []string // The quota entity: user=NAME, client=ID or ip=ADDRESS.
	Yes bool     // Skip the confirmation.
}

// Run shows the limits, asks, and removes them.
func (d *DeleteQuota) Run(s *ops.Session) error { return s.Perform(d, d.Yes) }

// Plan implements ops.Change.
func (d *DeleteQuota) Plan(s *ops.Session) (*ops.Plan, error) {
	connection, err := clientFor(s, acl.AlterConfigs)
	if err != nil {
		return nil, err
	}
	client := kadm.NewClient(connection)
	entity, found, err := findQuotas(s, client, d.Of, true)
	switch {
	case err != nil:
		return nil, err
	case len(found) == 0:
		return nil, fmt.Errorf("there is no quota for %s; quota list shows which there are",
			quoted(entityName(entity)))
	}
	entry := kadm.AlterClientQuotaEntry{Entity: entity}
	for key := range found[0].Limits {
		entry.Ops = append(entry.Ops, kadm.AlterClientQuotaOp{Key: key, Remove: true})
	}
	plan := &ops.Plan{
		Question: "Delete the quota for " + entityName(entity) + "?", Verb: "Delete", Final: true,
		Facts: []string{found[0].untilNow(), "Less specific quotas apply then, if there are any."},
		State: show.Digest(found[0].Limits), Done: "The quota was deleted.",
	}
	if !s.JSON {
		plan.Print = func() error { return printQuotas(s, found) }
	}
	plan.Send = func() error {
		switch err := alterQuota(s, client, entry); {
		case err != nil:
			return err
		case s.JSON:
			return s.Value(found)
		}
		return s.Line("1 quota deleted")
	}
	return plan, nil
}
