//go:build linux

package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	stats "github.com/chronik-go/chronik/tests/bench"
)

// An actor handles one message at a time, so it can use at most one core. Even a small machine shows which
// actor would saturate first: profiles give the CPU time of each kind of actor, and message counts give the
// busiest actor's part of it. Disk waits are not counted, because all writers share the WAL's fsync.

// kindUsage is the CPU use of one kind of actor on the first node, in the busiest second of a run.
type kindUsage struct {
	Scenario string  `json:"scenario"`
	Kind     string  `json:"kind"`
	Cores    float64 `json:"cores"`   // that they used, with what they started
	Busiest  string  `json:"busiest"` // empty if none lives longer than a request
	Own      float64 `json:"cores_of_busiest"`
	Limit    float64 `json:"limit"` // the scenario's figure when the busiest one uses a whole core
	Unit     string  `json:"unit"`
}

// runProfiled runs a scenario once. With -actors it profiles Chronik's actors meanwhile.
func (b *bench) runProfiled(ctx context.Context, sc *scenario, s *system) (figures, error) {
	if !b.actors || sc.on.dedicated || s.name != chronikName {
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

// watch samples a node every second until ctx ends, and returns the busiest sample. It retries while the node
// is down.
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
			kinds, err = sampleActors(ctx, address, time.Second)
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

// sampleActors takes a profile of whole seconds, and counts the messages that actors handle meanwhile.
func sampleActors(ctx context.Context, address string, span time.Duration) ([]kindUsage, error) {
	before, err := actorsOf(ctx, address)
	if err != nil {
		return nil, err
	}
	var times map[string]time.Duration
	url := fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%.0f", address, span.Seconds())
	err = get(ctx, url, func(text io.Reader) (err error) {
		times, err = timeByKind(text)
		return err
	})
	if err != nil {
		return nil, err
	}
	after, err := actorsOf(ctx, address)
	return usageByKind(times, span, before, after), err
}

// actorsOf returns the actors of a node by their path.
func actorsOf(ctx context.Context, address string) (map[string]actorStats, error) {
	var tree admin.Tree
	err := get(ctx, "http://"+address+admin.BinaryTreePath, func(body io.Reader) error {
		text, err := io.ReadAll(body)
		if err == nil {
			tree, err = admin.DecodeTree(text)
		}
		return err
	})
	return flattenTree(&tree), err
}

func get(ctx context.Context, url string, read func(io.Reader) error) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}
	r.Header.Set("Accept-Encoding", "identity") // Compression would count as the broker's CPU time.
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

// actorStats holds an actor's kind, age and number of handled messages.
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

// usageByKind combines CPU times with message counts, and sorts the kind of the busiest actor first. Time
// outside actors belongs to the garbage collector and the runtime.
func usageByKind(
	times map[string]time.Duration, span time.Duration, before, after map[string]actorStats,
) []kindUsage {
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
			own = stats.Digits(c.Own)
		}
		if c.Limit > 0 {
			limit = stats.Digits(c.Limit) + " " + c.Unit
		}
		fmt.Fprintf(w, "| %s | %s | %s | %s | %s | %s |\n", c.Scenario, c.Kind, stats.Digits(c.Cores),
			c.Busiest, own, limit)
	}
}
