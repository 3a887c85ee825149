package settings

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	askTimeout   = 5 * time.Second // for the settings of a running node
	readAttempts = 3               // for those in a data directory, whose files a running node replaces
)

// checkProduction applies the checklist to the values that are in effect when the node runs with its file.
func (c *Check) checkProduction(
	s *session.Session, file *config.Config,
) (problems []config.Problem, notes []string) {
	inEffect := *file
	inEffect.Issuers = slices.Clone(file.Issuers)
	entries, err := c.clusterSettings(s, file)
	remedies := map[string]string{}
	for _, entry := range entries {
		if !overridesFile(entry, file) {
			continue
		}
		err = errors.Join(err, applyEntry(&inEffect, entry))
		key, origin := entry.Key, "has that value from the files of other nodes, or from an earlier file"
		if entry.Issuer != "" {
			key = "issuer " + entry.Issuer
		}
		if entry.Origin == policy.FromCommand {
			origin = "has that value from a command, and config unset lets the files decide"
		}
		remedies[key] += fmt.Sprintf(" (%s is %q: the cluster %s)", entry.Key, entry.Value, origin)
	}
	if err != nil {
		notes = []string{"the cluster may apply other values than those that were checked, because its " +
			"settings cannot be read: " + err.Error()}
	}
	problems = productionProblems(&inEffect)
	for i := range problems {
		problems[i].Reason += remedies[problems[i].Key]
	}
	if err != nil && c.namesCluster() {
		return append(problems, config.Problem{Reason: notes[0]}), nil
	}
	return problems, notes
}

func (c *Check) namesCluster() bool {
	return len(c.Server) > 0 || c.Profile != nil || c.AdminURL != nil || c.CommandConfig != nil
}

// clusterSettings returns the settings of the cluster that a flag names, or else of the cluster to which the
// data directory belongs. A node that has never run has none.
func (c *Check) clusterSettings(s *session.Session, file *config.Config) ([]policy.Entry, error) {
	s.Stdin = nil // A check asks for no password.
	if c.namesCluster() {
		cluster, err := askNode(s, s.Node)
		return entriesOf(cluster), err
	}
	clusterID := storedProperty(file.DataDir, "cluster.id")
	_, unreadable := os.ReadFile(filepath.Join(file.DataDir, "meta.properties"))
	if clusterID == "" && !errors.Is(unreadable, fs.ErrPermission) {
		return nil, nil
	}
	cluster, err := askNode(s, func() (*nodeapi.Client, error) { return s.NodeOf(file) })
	if err == nil && (cluster.ClusterID == clusterID || clusterID == "") {
		return entriesOf(cluster), nil
	} else if clusterID == "" {
		return nil, unreadable
	}
	// The node is stopped, or requires a login, as it must in production.
	for attempt := 1; ; attempt++ {
		if entries, err := offline.StoredSettings(vfs.OS(), file); err == nil || attempt == readAttempts {
			return entries, err
		}
	}
}

func askNode(s *session.Session, connect func() (*nodeapi.Client, error)) (admin.ClusterSettings, error) {
	node, err := connect()
	if err != nil {
		return admin.ClusterSettings{}, err
	}
	ctx, cancel := context.WithTimeout(s.Context, askTimeout)
	defer cancel()
	return node.Settings(ctx)
}

func entriesOf(cluster admin.ClusterSettings) (entries []policy.Entry) {
	for _, setting := range cluster.Settings {
		entry := policy.Entry{
			Key: setting.Key, Issuer: setting.Issuer, Value: setting.Value, Origin: setting.Origin,
			FilesOnly: setting.FilesOnly, Files: map[int32]string{},
		}
		for _, file := range setting.Files {
			entry.Files[file.NodeID] = file.Value
		}
		entries = append(entries, entry)
	}
	return entries
}

// overridesFile reports whether a value of the cluster holds in place of that of a node's file. The file may
// have been edited since the node has started, so only a command overrides a setting that it names, and what
// the cluster has from this node alone does not count.
func overridesFile(entry policy.Entry, file *config.Config) bool {
	if entry.FilesOnly || entry.Origin == policy.FromDefault {
		return false
	}
	_, isNamed := policy.Declare(file).Values[admin.ClusterSetting{Key: entry.Key, Issuer: entry.Issuer}.Name()]
	_, wasNamed := entry.Files[file.NodeID]
	isOnlyFromHere := wasNamed && len(entry.Files) == 1
	return entry.Origin == policy.FromCommand || !isNamed && !isOnlyFromHere
}

// applyEntry gives a configuration the value of an entry. An issuer that the node lacks is left out.
func applyEntry(c *config.Config, entry policy.Entry) error {
	if entry.Issuer == "" || entry.Issuer == c.OAuth.Issuer {
		return c.Set(entry.Key, entry.Value)
	}
	at := slices.IndexFunc(c.Issuers, func(issuer config.OAuth) bool { return issuer.Issuer == entry.Issuer })
	if at < 0 {
		return nil
	}
	table := config.Config{OAuth: c.Issuers[at]}
	err := table.Set(entry.Key, entry.Value)
	c.Issuers[at] = table.OAuth
	return err
}
