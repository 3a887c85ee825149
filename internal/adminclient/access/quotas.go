package access

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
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
	entity, err := entityOf(l.Of)
	if err != nil {
		return nil, err
	}
	client, err := s.Admin()
	if err != nil {
		return nil, err
	}
	return quotasOf(s, client, entity, false)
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
	if entry.Entity, err = entityOf(q.Of); err != nil {
		return entry, err
	}
	for i, text := range []string{q.Write, q.Read, q.CPU, q.Changes, q.Connections} {
		if text == "" {
			continue
		}
		operation, err := limitOf(limits[i].kafka, text, i < 2)
		if err != nil {
			return entry, ops.Misuse("--%s: %v", strings.ToLower(limits[i].title), err)
		}
		entry.Ops = append(entry.Ops, operation)
	}
	if len(entry.Ops) == 0 {
		return entry, ops.Misuse("nothing to limit: give --write, --read, --cpu, --changes or --connections")
	}
	return entry, nil
}

// Plan says what Run would do, without doing it.
func (q *SetQuota) Plan() (string, error) {
	entry, err := q.entry()
	return sentenceOf(entry), err
}

// Run sets the limits.
func (q *SetQuota) Run(s *ops.Session) error {
	entry, err := q.entry()
	if err != nil {
		return err
	}
	client, err := s.Admin()
	if err != nil {
		return err
	}
	if err := alterQuota(s, client, entry); err != nil {
		return err
	}
	if s.JSON {
		return s.Value(q.changed(entry))
	}
	return s.Line("%s", show.Text(sentenceOf(entry)))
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
	return errors.New("the cluster did not say whether it was done")
}

// DeleteQuota removes all limits of an entity.
type DeleteQuota struct {
	Of  []string // The quota entity: user=NAME, client=ID or ip=ADDRESS.
	Yes bool     // Skip the confirmation.
}

// Run shows the limits, asks, and removes them.
func (d *DeleteQuota) Run(s *ops.Session) error {
	entity, err := entityOf(d.Of)
	if err != nil {
		return err
	}
	client, err := s.Admin()
	if err != nil {
		return err
	}
	quotas, err := quotasOf(s, client, entity, true)
	if err != nil {
		return err
	}
	if len(quotas) == 0 {
		return fmt.Errorf("there is no quota for %s; quota list shows which there are", quoted(entityName(entity)))
	}
	if !s.JSON {
		if err := printQuotas(s, quotas); err != nil {
			return err
		}
	}
	if err := s.Confirm(d.Yes, "Delete "+show.Counted(len(quotas), "quota", "quotas")+"?"); err != nil {
		return err
	}
	entry := kadm.AlterClientQuotaEntry{Entity: entity}
	for _, one := range quotas {
		for key := range one.Limits {
			entry.Ops = append(entry.Ops, kadm.AlterClientQuotaOp{Key: key, Remove: true})
		}
	}
	if err := alterQuota(s, client, entry); err != nil {
		return err
	}
	if s.JSON {
		return s.Value(quotas)
	}
	return s.Line("%s deleted", show.Counted(len(quotas), "quota", "quotas"))
}
