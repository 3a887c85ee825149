package topics

import (
	"cmp"
	"fmt"

	"github.com/chronik-go/chronik/actors/adminclient/ops"
	"github.com/chronik-go/chronik/actors/adminclient/show"
)

// Show prints all that is known about topics.
type Show struct {
	Topics []string // Names, or patterns such as orders-*.
	Rate   bool     // Measure the growth of the topics for two seconds.
	All    bool     // Include configs that have their default value.

	SkipGroups bool // Do not ask which groups read the topics. The list of groups is then empty.
}

// topicDetails is the full description of a topic.
type topicDetails struct {
	topic
	Details []partition `json:"partition_details"`
	Configs []setting   `json:"configs"`                   // null: the user may not see them
	Groups  []reader    `json:"groups"`                    // null: the user may not see them
	AtLeast bool        `json:"groups_at_least,omitempty"` // some groups could not be asked

	readBy string
}

// Run shows the topics.
func (c *Show) Run(s *ops.Session) error {
	client, err := s.Admin()
	if err != nil {
		return err
	}
	found, err := matchTopics(s.Context, client, c.Topics, false)
	if err != nil {
		return err
	}
	before, now, err := takeSamples(s, client, found, c.Rate)
	if err != nil {
		return err
	}
	names := namesOf(found)
	configs, noConfigs := optionalConfigs(s, client, names)
	groups := new(topicConsumers)
	if !c.SkipGroups {
		if groups, err = consumersOf(s); err != nil {
			return err
		}
	}
	topics, described := make([]topicDetails, len(found)), describeAll(found, before, now)
	noTiers := addTiers(s.Context, client, described, configs)
	for i, one := range described {
		topics[i] = topicDetails{
			topic: one, Details: one.details, Configs: c.wanted(configs[one.Name]), readBy: groups.names(one.Name),
		}
		topics[i].Groups, topics[i].AtLeast = groups.in(one.Name)
	}
	if s.JSON {
		return s.Value(topics)
	}
	now.noteUnknown(s, found, described)
	groups.noteGaps(s)
	if hidden := cmp.Or(noConfigs, noTiers); hidden != nil {
		s.Note("Not all can be shown: %v", ops.Explain(hidden))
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
func (c *Show) wanted(settings []setting) []setting {
	if settings == nil {
		return nil
	}
	wanted := []setting{}
	for _, one := range settings {
		if one.Set || c.All {
			wanted = append(wanted, one)
		}
	}
	return wanted
}

func (t *topicDetails) print(s *ops.Session) error {
	_ = s.Line("%s", s.Title(show.Text(t.Name))) // the tables meet the same error, if there is one
	_ = s.Line("%s", t.summary())
	if t.readBy != "" {
		_ = s.Line("read by %s", show.Text(t.readBy))
	}
	_ = s.Line("")
	if err := t.printPartitions(s); err != nil || len(t.Configs) == 0 {
		return err
	}
	_ = s.Line("")
	configs := s.Table("CONFIG", "VALUE", "DEFAULT")
	for _, one := range t.Configs {
		usual := unknown
		if one.Default != nil {
			usual = Readable(one.Key, *one.Default)
		}
		configs.Row(one.Key, Readable(one.Key, one.Value), usual)
	}
	return configs.End()
}

func (t *topicDetails) printPartitions(s *ops.Session) error {
	titles := []string{"PARTITION", "LEADER", "REPLICAS", "IN SYNC", "START", "END", "RECORDS", "SIZE"}
	if len(t.Details) > 0 && t.Details[0].Tiers != nil {
		titles = append(titles, "LOCAL START", "UPLOADED END")
	}
	table := s.Table(titles...)
	for i := range t.Details {
		p := &t.Details[i]
		leader, inSync := show.Right(fmt.Sprint(p.Leader)), show.Marked(nodes(p.InSync), nil)
		if p.Leader < 0 {
			leader = show.Marked("none", s.Bad)
		}
		if len(p.InSync) < len(p.Replicas) {
			inSync = show.Marked(nodes(p.InSync), s.Odd)
		}
		row := []any{
			p.Partition, leader, nodes(p.Replicas), inSync, countCell(p.Start), countCell(p.End),
			countCell(p.records()), bytesCell(p.Bytes),
		}
		if p.Tiers != nil {
			row = append(row, countCell(p.Tiers.LocalStart), countCell(p.Tiers.UploadedEnd))
		}
		table.Row(row...)
	}
	return table.End()
}

// summary is the topic in one line.
func (t *topicDetails) summary() string {
	records := unknown + " records"
	if t.Records != nil {
		records = show.Counted(*t.Records, "record", "records")
	}
	line := fmt.Sprintf("%s with %s, %s, %s", show.Counted(t.Partitions, "partition", "partitions"),
		show.Counted(t.Replicas, "replica", "replicas"), records, text(t.Bytes, show.Bytes))
	if t.Replicas > 1 && t.DiskBytes != nil {
		line += fmt.Sprintf(" (%s with all replicas)", show.Bytes(*t.DiskBytes))
	}
	if t.Rate != nil && t.Rate.Records != nil {
		line += fmt.Sprintf(", %.1f records/s", *t.Rate.Records)
	}
	if t.Rate != nil && t.Rate.Bytes != nil {
		line += fmt.Sprintf(", %s/s", show.Bytes(int64(*t.Rate.Bytes)))
	}
	return line + "; " + t.state()
}
