//go:build linux

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/admin"
)

// An actor does one thing after the other, so it can use one core and no more, whatever the machine has.
// Which one would be the first to need all of it shows on two cores already: by the processor time of each
// kind of actor, from profiles, and by the share of its kind's messages that the busiest one handles. Waiting
// for the disk is not counted: the log waits once for all who wait for it.

// kindUsage is the actors of one kind on the first node, in the second of a run in which the node worked most.
type kindUsage struct {
	Scenario string  `json:"scenario"`
	Kind     string  `json:"kind"`
	Cores    float64 `json:"cores"`   // that they used, with what they started
	Busiest  string  `json:"busiest"` // empty if none lives longer than a request
	Own      float64 `json:"cores_of_busiest"`
	Limit    float64 `json:"limit"` // the scenario's figure when the busiest one uses a whole core
	Unit     string  `json:"unit"`
}

// runProfiled runs a scenario and looks at Chronik's actors meanwhile, if that is wanted.
func (b *bench) runProfiled(ctx context.Context, sc *scenario, s *system) (figures, error) {
	if !b.actors || s.name != chronikName {
		return sc.run(ctx, b, s)
	}
	watching, stop := context.WithCancel(ctx)
	defer stop()
	seen := make(chan []kindUsage, 1)
	go func() { seen <- watch(watching, s.http[0]) }()
	got, err := sc.run(ctx, b, s)
	stop()
	busiest := <-seen
	if err != nil {
		return nil, err
	}
	first := sc.metrics[0]
	b.kinds = slices.DeleteFunc(b.kinds, func(c kindUsage) bool { return c.Scenario == sc.name })
	for _, c := range busiest {
		c.Scenario = sc.name
		if c.Own > 0 && first.higherIsBetter {
			c.Limit, c.Unit = got[first.figure]/c.Own, first.unit
		}
		b.kinds = append(b.kinds, c)
	}
	return got, nil
}

// watch looks at a node second by second until the context ends, and returns the busiest one. A node that
// does not serve yet, or was killed, is asked again.
func watch(ctx context.Context, address string) (busiest []kindUsage) {
	cores := func(kinds []kindUsage) (sum float64) {
		for _, c := range kinds {
			sum += c.Cores
		}
		return sum
	}
	for {
		var kinds []kindUsage
		err := retry(ctx, "look at actors", func(ctx context.Context) (err error) {
			kinds, err = sampleActors(ctx, address)
			return err
		})
		if err != nil {
			return busiest
		}
		if cores(kinds) > cores(busiest) {
			busiest = kinds
		}
	}
}

// sampleActors takes a profile of a second, and counts the messages that actors handle meanwhile.
func sampleActors(ctx context.Context, address string) ([]kindUsage, error) {
	const span = time.Second
	var before, after admin.Tree
	var times map[string]time.Duration
	tree := func(into *admin.Tree) func(io.Reader) error {
		return func(text io.Reader) error { return json.NewDecoder(text).Decode(into) }
	}
	err := get(ctx, "http://"+address+"/admin/tree", tree(&before))
	if err == nil {
		url := fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%.0f", address, span.Seconds())
		err = get(ctx, url, func(text io.Reader) (err error) {
			times, err = timeByKind(text)
			return err
		})
	}
	if err == nil {
		err = get(ctx, "http://"+address+"/admin/tree", tree(&after))
	}
	return usageByKind(times, span, flattenTree(&before), flattenTree(&after)), err
}

func get(ctx context.Context, url string, read func(io.Reader) error) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, response.Status)
	}
	return read(response.Body)
}

// actorStats is one actor and how many messages it has handled in its life.
type actorStats struct {
	kind    string
	handled uint64
	age     time.Duration
}

// flattenTree returns the actors of a node by their path.
func flattenTree(tree *admin.Tree) map[string]actorStats {
	actorsByPath := map[string]actorStats{}
	var add func(above string, actors []admin.Actor)
	add = func(above string, actors []admin.Actor) {
		for i := range actors {
			path := above + actors[i].Name
			actorsByPath[path] = actorStats{
				actors[i].Kind, actors[i].Handled, time.Duration(actors[i].AgeSeconds * float64(time.Second)),
			}
			add(path+"/", actors[i].Children)
		}
	}
	add("", tree.Actors)
	return actorsByPath
}

// usageByKind brings both together, the kind of the busiest actor first. Time that belongs to no actor is that of
// the collector and of the runtime.
func usageByKind(times map[string]time.Duration, span time.Duration, before, after map[string]actorStats) []kindUsage {
	all := map[string]uint64{}
	busiest := map[string]string{} // path by kind
	most := map[string]uint64{}
	for path, now := range after {
		if was := before[path]; was.handled <= now.handled { // else it is another one of the same name
			now.handled -= was.handled
		}
		all[now.kind] += now.handled
		if now.age > span/2 && now.handled > most[now.kind] { // younger ones come and go with requests
			busiest[now.kind], most[now.kind] = path, now.handled
		}
	}
	var kinds []kindUsage
	for kind, took := range times {
		c := kindUsage{Kind: cmp.Or(kind, "none"), Cores: took.Seconds() / span.Seconds(), Busiest: busiest[kind]}
		if all[kind] > 0 {
			c.Own = c.Cores * float64(most[kind]) / float64(all[kind])
		}
		kinds = append(kinds, c)
	}
	slices.SortFunc(kinds, func(a, b kindUsage) int {
		return cmp.Or(cmp.Compare(b.Own, a.Own), cmp.Compare(b.Cores, a.Cores), cmp.Compare(a.Kind, b.Kind))
	})
	return kinds
}

// printActorUsage writes a line for each kind that used a hundredth of a core at least.
func printActorUsage(w io.Writer, kinds []kindUsage) {
	if len(kinds) == 0 {
		return
	}
	fmt.Fprint(w, "\n| scenario | kind of actor | cores | busiest | cores | a whole core at |\n|",
		" --- | --- | --- | --- | --- | --- |\n")
	for _, c := range kinds {
		if c.Cores < 0.01 {
			continue
		}
		own, limit := "", ""
		if c.Own > 0 {
			own = digits(c.Own)
		}
		if c.Limit > 0 {
			limit = digits(c.Limit) + " " + c.Unit
		}
		fmt.Fprintf(w, "| %s | %s | %s | %s | %s | %s |\n", c.Scenario, c.Kind, digits(c.Cores), c.Busiest, own,
			limit)
	}
}
