package mirror

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

func TestAClientCannotOpenACopyByNamingItsStateTwice(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.pair()
		state := b.config("orders", "internal.copy")
		altered, _ := b.admin.AlterTopicConfigs(w.ctx, []kadm.AlterConfig{
			{Name: "internal.copy", Value: &state},
			{Name: "internal.copy", Value: new(strings.Replace(state, "following", "", 1))},
		}, "orders")
		w.must(mentions(altered[0].Err, "INVALID_REQUEST"))
		w.must(same(b.config("orders", "internal.copy"), state))
	})
}
