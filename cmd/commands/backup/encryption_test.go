package backup

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/encryption"
	"github.com/chronik-go/chronik/cmd/extensions/agebucket"
)

func newKey(t *testing.T) (id, file string) {
	file = filepath.Join(t.TempDir(), "key")
	id, err := agebucket.NewKeyFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return id, file
}

func withKeys(file string) func(*config.Config) {
	return func(s *config.Config) { s.Remote.AgeKeyFile = file }
}

func TestAnEncryptedBucketIsRestoredWithItsKeyAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		oldID, oldKey := newKey(t)
		_, spare := newKey(t)
		_, wrong := newKey(t)
		old := start(t, t.TempDir(), 1, withKeys(oldKey))
		old.create("events", 1, tiered)
		old.create("state", 1)
		old.upload("events", 0, 0, 1000)
		old.write("state", 0, 0, 1000)
		old.backup()
		for _, file := range append(old.files("/topics/"), append(old.files("/records/"), old.files("/backups/")...)...) {
			if data, err := os.ReadFile(file); err != nil || !bytes.HasPrefix(data, []byte("age-encryption.org/v1\n")) {
				t.Errorf("%s is not encrypted (%v)", file, err)
			}
		}
		configured := func(key string) encryption.Show {
			path := filepath.Join(t.TempDir(), "chronik.toml")
			old.must(os.WriteFile(path, []byte("[remote]\nurl = '"+old.bucket+"'\nage_key_file = '"+key+"'\n"), 0o600))
			return encryption.Show{Config: &path}
		}
		result[agebucket.State](old, &encryption.AddKey{Show: configured(oldKey), File: spare})
		old.fails(&encryption.RetireKey{Show: configured(oldKey), Key: "abc"}, `has no key "abc"`)
		old.fails(&encryption.RetireKey{Show: configured(oldKey), Key: oldID}, "needs --yes")
		old.fails(new(configured("")), "is not set in")
		retire := &encryption.RetireKey{Show: configured(spare), Key: oldID, Yes: true}
		old.fails(retire, "node 1 has no other key")
		retire.ForgetNode = []int32{1}
		text, err := old.run(retire, false, nil)
		old.must(err)
		says(t, text, oldID, "retired", "2 identities and 2 intact copies")
		old.fails(&Backup{}, "wrong key")

		for key, words := range map[string]string{"": "remote.age_key_file is not set", wrong: "wrong key"} {
			c := start(t, old.bucket, 1, withKeys(key))
			for _, one := range []command{&Restore{From: c.bucket, Yes: true}, &Backup{}, &Backup{Action: "orphans"}} {
				c.fails(one, words)
			}
			c.until("the status names the cause", func() bool {
				status, err := c.node().Status(c.ctx)
				return err == nil && strings.Contains(strings.Join(status.Problems, "\n"), words)
			})
		}
		next := start(t, old.bucket, 1, withKeys(spare))
		next.restore()
		next.reads("events", 0, 0, 1000)
		next.reads("state", 0, 0, 1000)
	})
}

func TestEncryptionShowSaysThatAPlainBucketWaitsForTheOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, key := newKey(t)
		c := start(t, t.TempDir(), 1, withKeys(""))
		c.backup()
		path := filepath.Join(t.TempDir(), "chronik.toml")
		text := "[remote]\nurl = '" + c.bucket + "'\nage_key_file = '" + key + "'\nage_accept_plain = true\n"
		c.must(os.WriteFile(path, []byte(text), 0o600))
		c.fails(&encryption.Show{Config: &path}, "waits for the other nodes")
	})
}
