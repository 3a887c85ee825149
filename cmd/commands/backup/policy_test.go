package backup

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/cmd/commands/access"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

// newManifest writes a backup, and returns its content and its file.
func (c *cluster) newManifest() (*manifest.Manifest, string) {
	c.t.Helper()
	path := c.files("/backups/" + c.backup().Name)[0]
	data, err := encrypted.ReadFile(c.bucket, path)
	c.must(err)
	m, err := manifest.Decode(data)
	c.must(err)
	return m, path
}

func TestTheSettingsOfTheClusterComeBack(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 3, func(s *config.Config) {
			if s.Topics.ProtectAll = true; s.NodeID == 1 { // Node 3 writes the backup.
				s.Log.RetentionTime = 1000 * time.Hour
			}
		})
		old.create("orders", 1, tiered)
		old.upload("orders", 0, 0, 10)
		old.commit("billing", "orders", 0, 4)
		old.alter(kmsg.ConfigResourceTypeBroker, "", "log.retention.bytes", "1073741824")
		m, path := old.newManifest()
		old.Kill()
		for at, setting := range m.Settings {
			if slices.Contains([]string{"access.acls", "access.super_users", "topics.protect_all"}, setting.Key) {
				m.Settings[at].Origin = policy.Inherited
			}
		}
		data, err := manifest.Encode(m)
		old.must(err, encrypted.WriteFile(old.bucket, path, data))

		next := start(t, old.bucket, 1, func(s *config.Config) { s.Access.ACLs, s.Access.SuperUsers = false, "" })
		plan := result[jobs.Report](next, &Restore{From: old.bucket, DryRun: true})
		for _, report := range []*jobs.Report{plan, next.restore()} {
			says(t, strings.Join(report.Notes, "\n"), "topics.protect_all=true", "access.acls=true",
				"would weaken this cluster", "old cluster: log.retention_time=", "get retention.ms=3600000000: orders.")
		}
		next.isAt("billing", "orders", 0, 4)
		next.hasConfig(kmsg.ConfigResourceTypeBroker, "1", "delete.topic.enable", "false")
		next.hasConfig(kmsg.ConfigResourceTypeBroker, "1", "log.retention.bytes", "-1")
		acls, err := next.admin.CreateACLs(next.ctx, annReads()) // This needs ACLs and the super user.
		next.must(err)
		next.must(acls[0].Err)
	})
}

func TestTheRolesOfADeletedUserStayMarkedInARestore(t *testing.T) {
	virtual(t, func(t *testing.T) {
		password := []kadm.UpsertSCRAM{{User: "ann", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "of ann"}}
		alter := func(c *cluster, remove []kadm.DeleteSCRAM, set []kadm.UpsertSCRAM) {
			users, err := c.admin.AlterUserSCRAMs(c.ctx, remove, slices.Clone(set)) // The client changes its argument.
			c.must(err, users.Error())
		}
		old := start(t, t.TempDir(), 1)
		old.create("orders", 1)
		alter(old, nil, password)
		result[any](old, &access.AddMembers{Membership: access.Membership{Role: "pay", Users: []string{"ann", "bob"}}})
		alter(old, []kadm.DeleteSCRAM{{User: "ann", Mechanism: kadm.ScramSha256}}, nil)
		old.backup()
		old.Kill()

		next := start(t, old.bucket, 1)
		next.restore()
		want := []manifest.Member{{Group: "pay", Principal: "User:ann", Orphaned: true}, {Group: "pay", Principal: "User:bob"}}
		if m, _ := next.newManifest(); !slices.Contains(m.Members, want[0]) || !slices.Contains(m.Members, want[1]) {
			t.Errorf("got %v after the restore, want %v", m.Members, want)
		}
		alter(next, nil, password)
		if m, _ := next.newManifest(); !slices.Equal(m.Members, want[1:]) {
			t.Errorf("got %v after ann was created again, want %v", m.Members, want[1:])
		}
	})
}
