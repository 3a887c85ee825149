package mirror

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestACopyAndItsSourceHaveOnlyTheOwnConfigsThatWereSet(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 3), w.start("b", 3)
		a.create("orders", 1, "retention.ms=60000")
		b.follow(a)
		check := func() {
			for _, c := range []*cluster{a, b} {
				described, err := c.admin.DescribeTopicConfigs(w.ctx, "orders")
				w.must(err)
				var own []string
				for _, config := range described[0].Configs {
					if config.Source == kmsg.ConfigSourceDynamicTopicConfig {
						own = append(own, config.Key)
					}
				}
				w.must(same(strings.Join(own, " "), "retention.ms"))
			}
		}
		check()
		b.mirror("promote m --yes")
		check()
	})
}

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
