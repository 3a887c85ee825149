package registry

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/registry/idgaps"
	"github.com/chronik-go/chronik/internal/schema"
)

// idGaps is where new ids begin, and what the cluster config lacks for that. See package idgaps.
type idGaps struct {
	floor   schema.ID
	noticed []string // entries that are stored at once, because their evidence may not last
	needed  []string // entries that are stored before the next append
	storing bool

	value string // of the config
	list  idgaps.List
}

// refreshGaps works out the floor for the current image and log, and hands it to the builder.
func (a *Actor) refreshGaps() {
	g, highest := &a.gaps, a.log.builder.HighestID()
	if value := a.image.DefaultConfigs()[kafkaconfig.RegistryIDGaps]; value != g.value {
		g.value, g.list = value, idgaps.Parse(value)
	}
	g.noticed = nil
	list := g.list
	for _, cause := range a.lossCauses() {
		if !list.Knows(cause) {
			g.noticed = append(g.noticed, idgaps.Due(cause, idgaps.Size))
		}
	}
	if list.Lags(highest) {
		g.noticed = append(g.noticed, idgaps.Seen(highest))
	}
	if len(g.noticed) > 0 {
		list = idgaps.Parse(g.value + "," + strings.Join(g.noticed, ","))
	}
	g.floor, g.needed = list.Floor(highest)
	a.log.builder.SetIDFloor(g.floor)
}

// lossCauses names the events after which the topic may lack records. Restores and imports name their own.
func (a *Actor) lossCauses() (causes []string) {
	// A topic that was created after a loss of metadata may replace one whose creation is lost.
	if len(a.partition.Former) > 0 || image.FollowsLoss(a.image, a.partition.Group) {
		causes = append(causes, fmt.Sprint("recovery:", a.partition.Group))
	}
	if accepted := acceptedOrigin(a.topic); accepted != "" {
		causes = append(causes, "accept:"+url.PathEscape(strings.ReplaceAll(accepted, ":", "-")))
	}
	return causes
}

// maybeStoreGaps appends the missing entries to the cluster config. A gap is not made before a write waits
// for it, so that it lies above all that repeated imports bring.
func (a *Actor) maybeStoreGaps(c *kit.Context) {
	g := &a.gaps
	entries := g.noticed
	if len(a.appends) > 0 {
		entries = append(entries, g.needed...)
	}
	if len(entries) == 0 || g.storing || a.topic == nil || !a.log.caughtUp {
		return
	}
	g.storing = true
	change := controller.Change{
		Name: kafkaconfig.RegistryIDGaps, Operation: controller.Append, Value: strings.Join(entries, ","),
	}
	a.submit(c, controller.AlterConfig{AllBrokers: true, Changes: []controller.Change{change}},
		func(c *kit.Context, r response) {
			if g.storing = false; r.err != nil {
				a.pause(c, fmt.Errorf("store the config %s: %w", change.Name, r.err))
			}
		})
}
