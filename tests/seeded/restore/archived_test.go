package restore

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/backup"
	objectstore "github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
)

// A scheduled verification finds archived chunks also beyond the bytes that it may read.
func TestArchivedChunksAreUploadedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBucket(1)
		var archived sync.Map
		disk := func() vfs.FS {
			return vfs.Mount(vfs.NewMem(), mountPoint, vfs.NewFaulty(b.files, func(op vfs.Op) error {
				if _, is := archived.Load(strings.TrimPrefix(op.Name, mountPoint)); is && op.Kind == vfs.OpRead {
					return objectstore.ErrArchived
				}
				return nil
			}))
		}
		c := newCluster(t.Context(), 1, disk, func(s *config.Config) {
			s.Remote.URL, s.Remote.VerifyBytes = mountPoint, 1
		})
		c.start()
		defer c.stop()
		for _, topic := range []string{"first", "second"} {
			_, err := c.admin.CreateTopic(c.ctx, 1, 1, nil, topic)
			must(err, c.client.ProduceSync(c.ctx, &kgo.Record{Topic: topic, Value: []byte(topic)}).FirstErr())
		}
		must(c.run(&backup.Backup{}, nil))
		for _, chunk := range b.objects(chunkFolder) {
			archived.Store(chunk, true)
		}
		time.Sleep(2 * time.Minute)
		var listing jobs.Listing
		must(c.run(&backup.Backup{List: true}, &listing))
		if got := listing.Backups[0].Damage; !strings.Contains(got, "2 of its chunks") || !strings.Contains(got, "archive") {
			t.Errorf("got %q, want both chunks found archived", got)
		}
		must(c.run(&backup.Backup{}, nil), c.run(&backup.Backup{Action: "verify"}, nil))
	})
}
