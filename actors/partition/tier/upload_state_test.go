package tier_test

import (
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/storage/vfs"
)

func TestUploadsGoOnWhileARoundOfCleanupsTakesLongerThanTheGrace(t *testing.T) {
	tiered(t, func(w *world) {
		w.trouble.Store(new(func(op vfs.Op) error {
			if op.Kind == vfs.OpList && strings.Contains(op.Name, "/topics/") {
				pass(2 * grace)
				if strings.Contains(op.Name, "/wide-") { // A failed cleanup is repeated.
					return vfs.ErrInjected
				}
			}
			return nil
		}))
		_, err := w.admin.CreateTopic(w.t.Context(), 16, 1, map[string]*string{"remote.storage.enable": new("true")}, "wide")
		must(w.t, err)
		pass(5 * time.Minute)
		w.write(10)
		pass(30 * time.Minute)
		if got := w.offset(latestTiered); got != w.written-1 {
			w.t.Errorf("the uploads end with offset %d, want %d", got, w.written-1)
		}
		w.trouble.Store(nil)
		pass(4 * grace)
	})
}
