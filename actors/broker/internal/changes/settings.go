package changes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// replanAfter gives this node's image time to receive the change that has come first.
const replanAfter = 20 * time.Millisecond

var errSettingsUnknown = fmt.Errorf("the node does not know the settings of its cluster yet; %w",
	admin.ErrUnavailable)

// Settings describes the settings of the cluster.
func (c *Changer) Settings() (admin.ClusterSettings, error) {
	if !c.current.CaughtUp() {
		return admin.ClusterSettings{}, errSettingsUnknown
	}
	i := c.current.Image()
	described := admin.ClusterSettings{ClusterID: i.ClusterID()}
	for _, entry := range c.report.Policy.State().Entries(i) {
		described.Settings = append(described.Settings, settingOf(entry))
	}
	return described, nil
}

func settingOf(e policy.Entry) admin.ClusterSetting {
	setting := admin.ClusterSetting{
		Key: e.Key, Issuer: e.Issuer, Value: e.Value, Origin: e.Origin, Files: []admin.FileValue{},
		FilesOnly: e.FilesOnly, KafkaName: e.Kafka, KafkaValue: e.KafkaValue(),
	}
	for _, node := range slices.Sorted(maps.Keys(e.Files)) {
		setting.Files = append(setting.Files, admin.FileValue{NodeID: node, Value: e.Files[node]})
	}
	return setting
}

// ChangeSetting sets or unsets a setting of the cluster. If other changes come first, it plans and checks the
// change again until ctx ends. The result describes every valid change, also with an error.
func (c *Changer) ChangeSetting(
	ctx context.Context, request admin.ChangeSetting, caller admin.CallerAccess,
) (admin.SettingChanged, error) {
	if !c.current.CaughtUp() {
		return admin.SettingChanged{}, errSettingsUnknown
	}
	for {
		result, err := c.trySetting(ctx, request, caller)
		if protocol.CodeOf(err) != protocol.InvalidUpdateVersion {
			return result, err
		}
		if err := backoff.Sleep(ctx, replanAfter); err != nil {
			return result, err
		}
	}
}

func (c *Changer) trySetting(
	ctx context.Context, request admin.ChangeSetting, caller admin.CallerAccess,
) (result admin.SettingChanged, err error) {
	change := policy.Change{Key: request.Key, Issuer: strings.TrimSpace(request.Issuer), Unset: request.Unset}
	if !request.Unset {
		change.Value = *request.Value
	}
	plan, err := c.report.Policy.Plan(change)
	if err != nil {
		return result, err
	}
	result.Before, result.After = settingOf(plan.Before), settingOf(plan.After)
	c.countLoss(ctx, plan, &result)
	result.Warnings = slices.Concat(result.Warnings, expiryWarnings(plan), lockoutWarnings(plan, caller))
	result.Warnings = append(result.Warnings, listenerWarnings(plan)...)
	if weakening := plan.Weakening(); weakening != "" && plan.ConcernsAccess() {
		result.Warnings = append(result.Warnings, weakening)
	} else if weakening != "" {
		result.Effects = []string{weakening}
	}
	result.State = show.Digest(result.Before.Value, result.After.Value, len(result.Warnings))
	switch {
	case request.DryRun:
		return result, nil
	case request.State != "" && request.State != result.State:
		return result, admin.ErrStateChanged
	case len(result.Warnings) > 0 && !request.Confirm:
		return result, admin.ErrUnconfirmed
	}
	for _, step := range plan.Requests {
		if err := c.submit(ctx, step); err != nil {
			return result, err
		}
	}
	return result, nil
}

// expiring says what is deleted after the time of a setting.
var expiring = map[string]string{
	"groups.offsets_retention":   "The committed offsets of idle groups",
	"transactions.id_expiration": "Idle transactional ids",
	"log.producer_expiration":    "The sequence numbers of idle producers",
	"remote.grace":               "The objects of deleted records in the bucket",
	"remote.backup_retention":    "Daily backups, and the last backups of deleted topics,",
}

// keptBackups says which backups a setting counts.
var keptBackups = map[string]string{
	"remote.backup_keep_last":    "backups",
	"remote.backup_keep_weekly":  "weekly backups",
	"remote.backup_keep_monthly": "monthly backups",
}

func expiryWarnings(plan policy.Plan) []string {
	if kind, counts := keptBackups[plan.After.Key]; counts {
		return keptBackupsWarnings(plan, kind)
	}
	subject, expires := expiring[plan.After.Key]
	before, _ := config.ParseDuration(plan.Before.Value) // Those settings have valid durations.
	after, _ := config.ParseDuration(plan.After.Value)
	if !expires || !isLower(int64(after), int64(before)) {
		return nil
	}
	return []string{fmt.Sprintf("%s are then deleted after %s instead of %s, also those that exist now.",
		subject, plan.After.Value, plan.Before.Value)}
}

func keptBackupsWarnings(plan policy.Plan, kind string) []string {
	before, _ := strconv.Atoi(plan.Before.Value) // The setting has valid numbers.
	after, _ := strconv.Atoi(plan.After.Value)
	if after >= before {
		return nil
	}
	return []string{fmt.Sprintf("Only the newest %d %s then stay instead of %d, besides those that "+
		"remote.backup_retention keeps.", after, kind, before)}
}

// isLower compares two limits, of which a negative one is unlimited.
func isLower(a, b int64) bool { return a >= 0 && (b < 0 || a < b) }
