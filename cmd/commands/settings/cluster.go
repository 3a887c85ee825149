package settings

import (
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/cluster"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// Get prints settings of the cluster.
type Get struct {
	session.Flags

	Setting string `arg:"" name:"key" optional:"" placeholder:"SETTING" help:"Key of a setting, or Kafka's name for it."`
	Issuer  string `name:"issuer" placeholder:"URL" help:"Token issuer that a key of [oauth] is meant for, if there are several."`
}

// ChangeFlags are what Set and Unset share.
type ChangeFlags struct {
	session.Flags

	Setting string `arg:"" name:"key" placeholder:"SETTING" help:"Key of a setting, or Kafka's name for it."`
	Issuer  string `name:"issuer" placeholder:"URL" help:"Token issuer that a key of [oauth] is meant for, if there are several."`
	DryRun  bool   `name:"dry-run" help:"Only say what would change."`
	Yes     bool   `name:"yes" short:"y" help:"Do not ask."`
}

// Set gives a setting of the cluster a value.
type Set struct {
	ChangeFlags

	Value *string `arg:"" name:"value" optional:"" help:"New value; KEY=VALUE works too. With Kafka's names, a plain number is in Kafka's unit; 2w and 1GiB work too."`
}

// Unset removes the value that a command has given a setting, or that the cluster has inherited.
type Unset struct{ ChangeFlags }

// Run prints the settings. One that is asked for by Kafka's name is printed with Kafka's value.
func (c *Get) Run(s *session.Session) error {
	node, err := s.Node()
	if err != nil {
		return err
	}
	all, err := node.Settings(s.Context)
	if err != nil {
		return err
	}
	key, _ := policy.SettingOf(c.Setting, "")
	issuer := strings.TrimSpace(c.Issuer)
	found := slices.DeleteFunc(all.Settings, func(entry admin.ClusterSetting) bool {
		return key != "" && entry.Key != key || issuer != "" && entry.Issuer != issuer
	})
	switch {
	case len(found) == 0:
		return whyNotFound(key, issuer)
	case s.JSON:
		return s.Value(found)
	}
	table := s.Table("SETTING", "VALUE", "ORIGIN", "IN THE FILES OF NODES")
	for _, entry := range found {
		if entry.KafkaName != "" && strings.EqualFold(entry.KafkaName, strings.TrimSpace(c.Setting)) {
			table.Row(entry.KafkaName, entry.KafkaValue, entry.Origin, "")
		}
		table.Row(entry.Name(), entry.Value, entry.Origin, entry.InFiles())
	}
	return table.End()
}

func whyNotFound(key, issuer string) error {
	switch scope := scopeOf(key); {
	case scope == config.NodeScope:
		return ops.Misuse("%s belongs to each node, and config show prints it", key)
	case scope == "" && key != "":
		return ops.Misuse("%v", new(config.Config).Set(key, "")) // The error names the nearest key.
	case issuer != "":
		return ops.Misuse("the cluster has no such setting for a token issuer %q", issuer)
	}
	return ops.Misuse("%s has a value for each token issuer, and the cluster has none", key)
}

// scopeOf returns the scope of a setting, or "" if the key is unknown.
func scopeOf(key string) string {
	for _, known := range config.Settings() {
		if known.Key == key {
			return known.Scope
		}
	}
	return ""
}

// Run sets the value.
func (c *Set) Run(s *session.Session) error {
	key, value, joined := strings.Cut(c.Setting, "=")
	if joined == (c.Value != nil) {
		return ops.Misuse("give one setting, as KEY VALUE or as KEY=VALUE")
	}
	if !joined {
		value = *c.Value
	}
	return c.apply(s, admin.ChangeSetting{Key: key, Value: &value})
}

// Run unsets the value.
func (c *Unset) Run(s *session.Session) error {
	return c.apply(s, admin.ChangeSetting{Key: c.Setting, Unset: true})
}

func (c *ChangeFlags) apply(s *session.Session, change admin.ChangeSetting) error {
	node, err := s.Node()
	if err != nil {
		return err
	}
	change.Issuer, change.Confirm, change.DryRun = c.Issuer, c.Yes, c.DryRun
	return (&cluster.Setting{Node: node, Change: change}).Run(s.Ops())
}
