package settings

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/cmd/commands/fromkafka/convert"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/show"
)

// Show prints the settings of a node.
type Show struct {
	session.Flags

	Changed   bool    `name:"changed" help:"Leave out what has its default."`
	Node      *int32  `name:"node" placeholder:"ID" help:"Ask a running node instead, of any Kafka cluster, for its configs by Kafka's names."`
	Bind      *string `name:"bind" placeholder:"ADDR" help:"As with start."`
	Advertise *string `name:"advertise" placeholder:"HOST[:PORT]" help:"As with start."`
	NodeID    *string `name:"node-id" placeholder:"N" help:"As with start."`
	KafkaEnv  bool    `name:"kafka-env" help:"As with start."`
}

// setting is one row of the output.
type setting struct {
	Key   string `json:"key"`
	Value string `json:"value"`
	From  string `json:"from"`
	Scope string `json:"scope,omitempty"`
	// ClusterValue is what the running node applies in place of Value. It is nil if that is equal or unknown.
	ClusterValue *string `json:"cluster_value,omitempty"`
}

const fromDefault = "default"

// Run shows the settings that a start would have, or those of a running node.
func (c *Show) Run(s *session.Session, line *kong.Context) error {
	settings, err := []setting(nil), error(nil)
	if c.Node != nil {
		settings, err = ofNode(s, *c.Node)
	} else {
		settings, err = c.ofStart(s, line)
	}
	if err != nil {
		return err
	}
	if c.Changed {
		settings = slices.DeleteFunc(settings, func(row setting) bool {
			return row.From == fromDefault && row.ClusterValue == nil
		})
	}
	if s.JSON {
		return s.Value(settings)
	}
	table := s.Table("SETTING", "VALUE", "FROM")
	for _, row := range settings {
		if row.ClusterValue != nil {
			row.From += fmt.Sprintf(", but the cluster applies %q", *row.ClusterValue)
		}
		table.Row(row.Key, row.Value, row.From)
	}
	return table.End()
}

func (c *Show) ofStart(s *session.Session, line *kong.Context) ([]setting, error) {
	if len(c.Server) > 0 || c.Profile != nil || c.AdminURL != nil || c.CommandConfig != nil {
		return nil, ops.Misuse("to ask a running node say which: --node ID")
	}
	path := config.Path(s.Environ)
	if c.Config != nil {
		path = config.FilePath(*c.Config, s.Environ)
	}
	source, err := sourceOf(path, s.Environ, line)
	if err != nil {
		return nil, ops.Misuse("%v", err)
	}
	warnings, err := convert.Environment(&source, c.KafkaEnv)
	if err != nil {
		return nil, unusable(problemsOf(err))
	}
	values, notes, err := config.InForce(source)
	if err != nil {
		return nil, unusable(problemsOf(err))
	}
	if !s.JSON {
		for _, note := range append(warnings, notes...) {
			s.Note("Note: %s", show.Text(note))
		}
	}
	settings := make([]setting, len(values))
	for i, value := range values {
		settings[i] = setting{Key: value.Key, Value: value.Text, From: value.Origin, Scope: scopeOf(value.Key)}
		if value.Origin == "" {
			settings[i].From = fromDefault
		}
	}
	if !addClusterValues(s, source, settings) && !s.JSON {
		s.Note("Note: for retention, access and backups the cluster may apply other values; config get shows them.")
	}
	return settings, nil
}

// addClusterValues asks the node of a configuration what it applies, and reports whether it has answered. The
// data directory tells it from a node of another cluster at the same address.
func addClusterValues(s *session.Session, source config.Source, rows []setting) bool {
	file, _, err := config.Load(source)
	clusterID := storedProperty(file.DataDir, "cluster.id")
	if err != nil || clusterID == "" {
		return false
	}
	node, err := s.NodeOf(&file)
	if err != nil {
		return false
	}
	cluster, err := node.Settings(s.Context)
	if err != nil || cluster.ClusterID != clusterID {
		return false
	}
	canonical := policy.Declare(&file).Values
	for _, applied := range cluster.Settings {
		at := slices.IndexFunc(rows, func(row setting) bool { return row.Key == applied.Key })
		if at < 0 || applied.FilesOnly || applied.Issuer != "" && applied.Issuer != file.OAuth.Issuer {
			continue
		}
		if applied.Value != cmp.Or(canonical[applied.Name()], rows[at].Value) {
			rows[at].ClusterValue = &applied.Value
		}
	}
	return true
}

// ofNode asks a node for its configs (DescribeConfigs).
func ofNode(s *session.Session, node int32) ([]setting, error) {
	client, err := s.Admin()
	if err != nil {
		return nil, err
	}
	answers, err := client.DescribeBrokerConfigs(s.Context, node)
	if err != nil {
		return nil, fmt.Errorf("node %d: %w", node, err)
	}
	settings := []setting{}
	for _, answer := range answers {
		if err := ops.Refused(answer.Err, answer.ErrMessage); err != nil {
			return nil, fmt.Errorf("node %d: %w", node, err)
		}
		for _, one := range answer.Configs {
			found := setting{Key: one.Key, Value: redact.URL(one.MaybeValue()), From: sourceWords(one.Source)}
			if one.Sensitive {
				found.Value = "(hidden)"
			}
			settings = append(settings, found)
		}
	}
	slices.SortFunc(settings, func(a, b setting) int { return strings.Compare(a.Key, b.Key) })
	return settings, nil
}

// sourceWords says where a node has a config from.
func sourceWords(source kmsg.ConfigSource) string {
	switch source {
	case kmsg.ConfigSourceDefaultConfig:
		return fromDefault
	case kmsg.ConfigSourceStaticBrokerConfig:
		return "its configuration"
	case kmsg.ConfigSourceDynamicBrokerConfig:
		return "set for this node"
	case kmsg.ConfigSourceDynamicDefaultBrokerConfig:
		return "set for all nodes"
	}
	return strings.ToLower(strings.ReplaceAll(source.String(), "_", " "))
}
