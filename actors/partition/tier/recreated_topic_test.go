package tier_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/storage/vfs"
)

func TestALateUploadIsNotRecordedInANewTopicOfTheSameName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var stalled atomic.Bool
		w.trouble.Store(new(func(op vfs.Op) error {
			if op.Kind == vfs.OpRename && strings.Contains(op.Name, ".index") && !stalled.Swap(true) {
				pass(15 * time.Second)
			}
			return nil
		}))
		w.write(15)
		if pass(10 * time.Second); !stalled.Load() {
			t.Fatal("no upload has begun")
		}
		_, err := w.admin.DeleteTopic(t.Context(), topic)
		must(t, err)
		w.client.PurgeTopicsFromClient(topic)
		_, err = w.admin.CreateTopic(t.Context(), 1, 1, map[string]*string{
			"remote.storage.enable": new("true"), "remote.log.copy.disable": new("true"),
		}, topic)
		must(t, err)
		w.write(15)
		pass(20 * time.Second)
		if got := w.offset(latestTiered); got != -1 {
			t.Errorf("the new topic has uploaded nothing, and says that offset %d is in the bucket", got)
		}
	})
}
