package mirror

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

func TestARepeatedAddKeepsOmittedFlagsAndAsksBeforeItWeakensThem(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair("ord* --except x --without users,acls --keep-retention --cuts --rate 1MiB --max-lag 1m -r 1")
		add := "add m --from " + a.seeds()
		settings := func() string {
			mirror := b.status().Settings
			mirror.Version = 0
			return mirror.String()
		}
		before := settings()
		b.mirror(add)
		for flags, risk := range map[string]string{
			"--keep-retention=false": "are deleted here", "--without=": "can log in here",
			"--without users": "ACLs of the source apply", "--without users,acls,groups": "repeat or skip",
			"--without users,acls,cuts": "transactions whole",
		} {
			b.refuses(add+" "+flags, risk, "--yes")
		}
		request := api.Add{Mirror: image.Mirror{Name: "m", Seeds: a.Addrs()}, Reset: []string{"keep_retention"}}
		plan, err := b.node().AddMirror(w.ctx, request)
		w.must(err)
		w.must(mentions(plan.Refusals, "confirm"))
		w.must(same(settings(), before))

		b.mirror(add + " * --except= --without= --keep-retention=false --cuts=false --rate unlimited --max-lag 0 -r 0 --yes")
		want := image.Mirror{Name: "m", Seeds: a.Addrs(), Cluster: plan.Mirror.Cluster, Topics: []string{"*"}}
		w.must(same(settings(), want.String()))
	})
}

func TestAStandbyGivesOutNoSchemaIDBeforeItsSourceHasOne(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1, withRegistry), w.start("b", 1, withRegistry)
		a.create("orders", 1)
		b.follow(a, "orders")
		_, err := b.register("own")
		w.must(mentions(err, "belongs to the mirror m", "--except '_schemas'"))
		b.follow(a, "--except _schemas")
		_, err = b.register("own")
		w.must(err)
	})
}
