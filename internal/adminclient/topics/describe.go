package topics

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/show"
)

// Show prints all that is known about topics.
type Show struct {
	Topics []string // Names, or patterns such as orders-*.
	Rate   bool     // Measure the growth of the topics for two seconds.
	All    bool     // Include configs that have their default value.

	SkipGroups bool // Do not ask which groups read the topics. The list of groups is then empty.
}

// Description is the full description of a topic.
type Description struct {
	Summary
	Details []Partition `json:"partition_details"`
	Configs []Config    `json:"configs"`                   // null: the user may not see them
	Groups  []reader    `json:"groups"`                    // null: the user may not see them
	AtLeast bool        `json:"groups_at_least,omitempty"` // some groups could not be asked

	readBy string
}

// Result describes the topics. Unless the session is for JSON, notes say why values are unknown.
func (c *Show) Result(s *ops.Session) ([]Description, error) {
	kafka, err := s.Client()
	if err != nil {
		return nil, err
	}
	client := kadm.NewClient(kafka)
	found, err := matchTopics(s.Context, client, c.Topics, false)
	if err != nil {
		return nil, err
	}
	before, now, err := takeSamples(s, kafka, found, c.Rate)
	if err != nil {
		return nil, err
	}
	names := namesOf(found)
	configs, noConfigs := optionalConfigs(s, client, names)
	groups := new(topicConsumers)
	if !c.SkipGroups {
		if groups, err = consumersOf(s); err != nil {
			return nil, err
		}
	}
	topics, described := make([]Description, len(found)), describeAll(found, before, now)
	if err := addTransactions(s, described, true); err != nil {
		return nil, err
	}
	noTiers := addTiers(s.Context, client, described, configs)
	for i, one := range described {
		topics[i] = Description{
			Summary: one, Details: one.details, Configs: c.wanted(configs[one.Name]), readBy: groups.names(one.Name),
		}
		topics[i].Groups, topics[i].AtLeast = groups.in(one.Name)
	}
	if s.JSON {
		return topics, nil
	}
	now.noteUnknown(s, found, described)
	groups.noteGaps(s)
	if hidden := cmp.Or(noConfigs, noTiers); hidden != nil {
		s.Note("Not all can be shown: %v", ops.Explain(hidden))
	}
	return topics, nil
}

// Run shows the topics.
func (c *Show) Run(s *ops.Session) error {
	topics, err := c.Result(s)
	if err != nil {
		return err
	}
	if s.JSON {
		return s.Value(topics)
	}
	for i := range topics {
		if i > 0 {
			_ = s.Line("") // the next line meets the same error, if there is one
		}
		if err := topics[i].print(s); err != nil {
			return err
		}
	}
	return nil
}

// wanted leaves out the configs that have their default.
func (c *Show) wanted(settings []Config) []Config {
	if settings == nil {
		return nil
	}
	wanted := []Config{}
	for _, one := range settings {
		if one.Set || c.All {
			wanted = append(wanted, one)
		}
	}
	return wanted
}

func (t *Description) print(s *ops.Session) error {
	_ = s.Line("%s", s.Title(show.Text(t.Name))) // the tables meet the same error, if there is one
	_ = s.Line("%s", t.headline(s.Printer))
	if kafkaconfig.IsProtected(setOn(t.Configs)) {
		_ = s.Line("protected against deletion")
	}
	if t.readBy != "" {
		_ = s.Line("read by %s", show.Text(t.readBy))
	}
	for _, sentence := range transactions.Sentences(t.Blocked) {
		_ = s.Remark(s.Odd(sentence))
	}
	if len(t.Blocked) > 0 {
		_ = s.Remark("see: " + transactions.CommandFor(t.Blocked))
	}
	_ = s.Line("")
	if err := t.printPartitions(s); err != nil || len(t.Configs) == 0 {
		return err
	}
	_ = s.Line("")
	configs := s.Table("CONFIG", "VALUE", "DEFAULT")
	for _, config := range t.Configs {
		byDefault := unknown
		if config.Default != nil {
			byDefault = s.ConfigText(config.Key, *config.Default)
		}
		configs.Row(config.Key, s.ConfigText(config.Key, config.Value), byDefault)
	}
	return configs.End()
}

func (t *Description) printPartitions(s *ops.Session) error {
	titles := []string{
		"PARTITION", "LEADER", "REPLICAS", "IN SYNC", "START", "END", "RECORDS", sizeTitle(s.Printer),
	}
	if len(t.Details) > 0 && t.Details[0].Tiers != nil {
		titles = append(titles, "LOCAL START", "UPLOADED END")
	}
	if len(t.Blocked) > 0 {
		titles = append(titles, "LAST STABLE")
	}
	table := s.Table(titles...)
	for i := range t.Details {
		p := &t.Details[i]
		leader, inSync := show.Right(fmt.Sprint(p.Leader)), show.Marked(show.IDs(p.InSync, ", "), nil)
		if p.Leader < 0 {
			leader = show.Marked("none", s.Bad)
		}
		if len(p.InSync) < len(p.Replicas) {
			inSync = show.Marked(show.IDs(p.InSync, ", "), s.Odd)
		}
		row := []any{
			p.Partition, leader, show.IDs(p.Replicas, ", "), inSync, countCell(p.Start), countCell(p.End),
			recordsCell(s.Printer, p.Records()), bytesCell(p.TotalBytes),
		}
		if p.Tiers != nil {
			row = append(row, countCell(p.Tiers.LocalStart), countCell(p.Tiers.UploadedEnd))
		}
		if len(t.Blocked) > 0 {
			row = append(row, countCell(p.LastStable))
		}
		table.Row(row...)
	}
	return table.End()
}

// headline is the topic in one line.
func (t *Description) headline(p *show.Printer) string {
	records := unknown + " records"
	if t.Records != nil {
		records = p.Wording(show.Counted(*t.Records, "record", "records"), show.RecordsAtMost(*t.Records))
	}
	line := fmt.Sprintf("%s with %s, %s, %s", show.Counted(t.Partitions, "partition", "partitions"),
		show.Counted(t.Replicas, "replica", "replicas"), records, text(t.Bytes, show.Bytes))
	line += p.Wording("", " on disk")
	if t.Replicas > 1 {
		line += p.Wording("", " per replica")
	}
	if t.Replicas > 1 && t.DiskBytes != nil {
		line += fmt.Sprintf(" (%s with all replicas)", show.Bytes(*t.DiskBytes))
	}
	if t.RemoteBytes != nil {
		line += ", " + show.Bytes(*t.RemoteBytes) + " in the bucket"
	} else if len(t.Details) > 0 && t.Details[0].Tiers != nil {
		line += p.Wording("", " besides tiered storage")
	}
	if t.Rate != nil && t.Rate.Records != nil {
		line += fmt.Sprintf(", %.1f %s/s", *t.Rate.Records, p.Wording("records", "offsets"))
	}
	if t.Rate != nil && t.Rate.Bytes != nil {
		line += fmt.Sprintf(", %s/s", show.Bytes(int64(*t.Rate.Bytes)))
	}
	if t.Records != nil && *t.Records > 0 { // Here the caveat moves none of the figures.
		line += p.Wording(" (count estimated from offsets)", "")
	}
	return line + "; " + t.state()
}
