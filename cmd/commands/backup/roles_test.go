package backup

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/cmd/commands/access"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

func TestMembersAndUnusableACLsComeBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		old := start(t, t.TempDir(), 1)
		old.create("orders", 1, tiered)
		old.upload("orders", 0, 0, 1)
		result[any](old, &access.AddMembers{Membership: access.Membership{Role: "pay", Users: []string{"ann"}}})
		old.backup()
		old.Kill()

		// Only an older version could have stored these ACLs.
		path := old.files("/backups/1-00000001")[0]
		data, err := encrypted.ReadFile(old.bucket, path)
		old.must(err)
		m, err := manifest.Decode(data)
		old.must(err)
		for principal, host := range map[string]string{"user:eve": "*", "User:bob": "app.example"} {
			m.ACLs = append(m.ACLs, manifest.ACL{
				Type: int8(kmsg.ACLResourceTypeTopic), Name: "orders", Pattern: int8(kmsg.ACLResourcePatternTypeLiteral),
				Principal: principal, Host: host, Operation: int8(kmsg.ACLOperationAll), Permission: int8(kmsg.ACLPermissionTypeDeny),
			})
		}
		data, err = manifest.Encode(m)
		old.must(err, encrypted.WriteFile(old.bucket, path, data))

		next := start(t, old.bucket, 1)
		says(t, strings.Join(next.restore().Notes, " "), "match no client", "user:eve", "app.example")
		output := func(one command) string {
			text, err := next.run(one, false, nil)
			next.must(err)
			return text
		}
		status := func() string {
			response, err := (&http.Client{Transport: withKey{next, apiKey}}).Get("http://node-1/admin/status")
			next.must(err)
			text, err := io.ReadAll(response.Body)
			next.must(err, response.Body.Close())
			return string(text)
		}
		says(t, output(&access.ListMembers{}), "pay", "ann")
		says(t, status(), "matches no client", "user:eve", "app.example")
		says(t, output(&access.RemoveACLs{Who: "user:eve", Yes: true}), "(matches no client)", "1 ACL removed")
		says(t, output(&access.RemoveACLs{Who: "bob", Hosts: []string{"app.example"}, Yes: true}), "1 ACL removed")
		if text := status(); strings.Contains(text, "no client") {
			t.Errorf("got %s, want no problem with ACLs", text)
		}
	})
}
