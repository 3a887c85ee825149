package backup

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

// setPassword gives a user a password for SCRAM-SHA-256, or none, and removes that for SCRAM-SHA-512.
func (c *cluster) setPassword(user, password string) {
	c.t.Helper()
	for _, mechanism := range []kadm.ScramMechanism{kadm.ScramSha512, kadm.ScramSha256} {
		remove, set := []kadm.DeleteSCRAM{{User: user, Mechanism: mechanism}}, []kadm.UpsertSCRAM(nil)
		if mechanism == kadm.ScramSha256 && password != "" {
			remove, set = nil, []kadm.UpsertSCRAM{{User: user, Mechanism: mechanism, Iterations: 4096, Password: password}}
		}
		_, err := c.admin.AlterUserSCRAMs(c.ctx, remove, set) // The user may lack what is removed.
		c.must(err)
	}
}

// withPassword sends requests to the HTTP listener of a node, with the login of admin.
type withPassword struct {
	cluster  *cluster
	password string
}

func (w withPassword) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.SetBasicAuth("admin", w.password)
	return withKey{w.cluster, ""}.RoundTrip(r)
}

func TestARestoreDoesNotReviveTheFirstUser(t *testing.T) {
	for name, c := range map[string]struct {
		inBackup, setHere string // the passwords of admin; none in the backup if it was deleted
		firstHere         string
		earlierRelease    bool
		works             []string // logins
		credentials       int
	}{
		"changed":                       {"changed", "", "admin:first", false, []string{"admin:changed"}, 1},
		"changed in an earlier release": {"changed", "", "admin:first", true, []string{"admin:changed"}, 1},
		"set in the new cluster":        {"changed", "chosen", "admin:first", false, []string{"admin:chosen"}, 1},
		"deleted":                       {"", "", "admin:first", false, nil, 0},
		"deleted in an earlier release": {"", "", "admin:first", true, nil, 0},
		"another first user":            {"changed", "", "rescue:first", false, []string{"admin:changed", "rescue:first"}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				old := start(t, t.TempDir(), 1, withLogins("admin:first"))
				old.setPassword("admin", c.inBackup)
				m, path := old.newManifest()
				if old.Kill(); c.earlierRelease {
					m.FirstUser = ""
					data, err := manifest.Encode(m)
					old.must(err, encrypted.WriteFile(old.bucket, path, data))
				}
				next := start(t, old.bucket, 1, withLogins(c.firstHere))
				if c.setHere != "" {
					next.setPassword("admin", c.setHere)
				}
				next.restore()
				for _, login := range []string{"admin:first", "admin:changed", "admin:chosen", "rescue:first"} {
					user, password, _ := strings.Cut(login, ":")
					if err := next.logIn(user, password); (err == nil) != slices.Contains(c.works, login) {
						t.Errorf("%s: got %v, want only %v to log in", login, err, c.works)
					}
				}
				if m, _ := next.newManifest(); len(m.Credentials) != c.credentials {
					t.Errorf("got %d credentials, want %d", len(m.Credentials), c.credentials)
				}
			})
		})
	}
}

func TestTheRestoreThatReplacesItsOwnLoginGetsItsResult(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1, withLogins("admin:first"))
		old.create("state", 1, compacted)
		old.write("state", 0, 0, 10)
		old.setPassword("admin", "changed")
		_, err := old.admin.DeleteACLs(old.ctx,
			kadm.NewACLs().Allow("User:admin").AllowHosts().Topics().Operations().ResourcePatternType(kadm.ACLPatternAny))
		old.must(err)
		before, _ := old.newManifest()
		old.Kill()

		next := start(t, old.bucket, 1, withLogins("admin:first"))
		s := session.New(session.World{Context: next.ctx, Stdout: t.Output(), Stderr: t.Output()}, &session.Flags{})
		node := nodeapi.Over(withPassword{next, "first"}, 1)
		report, err := run[jobs.Report](s, node, restoring(admin.Restore{From: old.bucket}))
		next.must(err)
		says(t, strings.Join(report.Notes, "\n"), "gets the password that it had", "loses the ACLs")
		if _, err := run[jobs.Listing](s, node, listing); err == nil {
			t.Error("a later command was accepted with the first password")
		}
		_, err = run[jobs.Listing](s, nodeapi.Over(withPassword{next, "changed"}, 1), listing)
		if after, _ := next.newManifest(); err != nil || !slices.Equal(after.ACLs, before.ACLs) {
			t.Errorf("got %v and the ACLs %v, want %v", err, after.ACLs, before.ACLs)
		}
	})
}

func TestTheFirstUserIsRecognisedAtANodeWithoutTheSetting(t *testing.T) {
	virtual(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1, withLogins("admin:first"))
		old.setPassword("admin", "changed")
		before, _ := old.newManifest()
		old.Kill()

		configs := map[int32]*config.Config{}
		next := start(t, old.bucket, 3, func(s *config.Config) { s.Access.FirstUser, configs[s.NodeID] = "admin:first", s })
		configs[3].Access.FirstUser = ""
		next.Restart(3)
		next.restore()
		after, _ := next.newManifest()
		if len(after.Credentials) != 1 || !slices.Equal(after.Credentials[0].StoredKey, before.Credentials[0].StoredKey) {
			t.Errorf("got %d credentials, want only that of the backup", len(after.Credentials))
		}
	})
}
