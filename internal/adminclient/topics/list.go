package topics

import (
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// List prints one line for each topic.
type List struct {
	Topics   []string // Names, or patterns such as orders-*.
	Internal bool     // Include internal topics.
	Rate     bool     // Measure the growth of the topics for two seconds.
	Configs  bool     // Include the configs that are set on each topic.
	By       string   // The sort order: "name", "size" or "records".
}

// Result returns the topics. Unless the session is for JSON, notes say why values are unknown.
func (l *List) Result(s *ops.Session) ([]Summary, error) {
	kafka, err := s.Client()
	if err != nil {
		return nil, err
	}
	client := kadm.NewClient(kafka)
	found, err := matchTopics(s.Context, client, l.Topics, l.Internal)
	if err != nil {
		return nil, err
	}
	before, now, err := takeSamples(s, kafka, found, l.Rate)
	if err != nil {
		return nil, err
	}
	topics := describeAll(found, before, now)
	if err := addTransactions(s, topics, false); err != nil {
		return nil, err
	}
	if l.Configs {
		configs, err := configsOf(s.Context, client, namesOf(found))
		if err != nil {
			return nil, err
		}
		for i := range topics {
			topics[i].Configs = setOn(configs[topics[i].Name])
		}
	}
	if !s.JSON {
		now.noteUnknown(s, found, topics)
	}
	l.sort(topics)
	return topics, nil
}

// Run lists the topics. Sizes are those of one replica.
func (l *List) Run(s *ops.Session) error {
	topics, err := l.Result(s)
	if err != nil {
		return err
	}
	if s.JSON {
		return s.Value(topics)
	}
	return l.print(s, topics)
}

func (l *List) sort(topics []Summary) {
	slices.SortStableFunc(topics, func(a, b Summary) int {
		switch l.By {
		case "size":
			return compareUnknownLast(a.TotalBytes, b.TotalBytes)
		case "records":
			return compareUnknownLast(a.Records, b.Records)
		}
		return 0 // they are ordered by name
	})
}

func (l *List) print(s *ops.Session, topics []Summary) error {
	titles := []string{"TOPIC", "PARTITIONS", "REPLICAS", "RECORDS", sizeTitle(s.Printer)}
	if l.Rate {
		titles = append(titles, s.Wording("RECORDS/S", "OFFSETS/S"), "BYTES/S")
	}
	titles = append(titles, "STATE")
	if l.Configs {
		titles = append(titles, "CONFIGS")
	}
	table := s.Table(titles...)
	for _, one := range topics {
		row := []any{
			one.Name, one.Partitions, one.Replicas, recordsCell(s.Printer, one.Records), bytesCell(one.TotalBytes),
		}
		if l.Rate {
			row = append(row, rateCell(one.Rate.Records, show.Count), rateCell(one.Rate.Bytes, show.Bytes))
		}
		row = append(row, one.stateCell(s.Printer))
		if l.Configs {
			row = append(row, pairs(s.Printer, one.Configs))
		}
		table.Row(row...)
	}
	return table.End()
}

// pairs writes configs on one line: "cleanup.policy=compact retention.ms=60000 (1m 0s)".
func pairs(p *show.Printer, configs map[string]string) string {
	var texts []string
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		texts = append(texts, key+"="+p.Wording(configs[key], ops.ReadableConfig(key, configs[key])))
	}
	return strings.Join(texts, " ")
}
