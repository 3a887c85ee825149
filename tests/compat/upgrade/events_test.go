package upgrade

import (
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/persistence"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/actors/eventstore"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// eventsTopic begins the names of the three topics of an event store.
const eventsTopic = "events"

// histories are the actors in the event store. The events before a snapshot are deleted.
var histories = []struct {
	name             string
	snapshot, events int // The snapshot includes so many events; 0 stands for none.
}{{"long", 15, 20}, {"short", 0, 3}}

// eventText is so long that the store writes a checkpoint of its index.
func eventText(name string, index int) string { return fmt.Sprintf("%s %4000d", name, index) }

// addEvents writes with the library of the working tree, which therefore has to be that of the release.
func (f *filler) addEvents() error {
	options := eventstore.Options{Topic: eventsTopic, Partitions: 1, Timeout: node.Deadline}
	store, err := eventstore.Open(f.ctx, f.client, options)
	if err != nil {
		return err
	}
	defer store.Close()
	for _, history := range histories {
		state, _ := recoverActor(store, history.name)
		for index := range history.events {
			state.PersistEvent(history.name, index, wrapperspb.String(eventText(history.name, index)))
			if index > 0 && index == history.snapshot {
				state.PersistSnapshot(history.name, index, wrapperspb.String("snapshot"))
				state.DeleteEvents(history.name, index-1)
			}
		}
	}
	return topics.Configure(f.ctx, f.client, eventsTopic, "remote.backup.enable", "true")
}

// recoverActor does what the start of a persistent actor does, and returns the snapshot and the later events.
func recoverActor(store *eventstore.Store, name string) (state persistence.ProviderState, texts []string) {
	deliver := func(message any) { texts = append(texts, message.(*wrapperspb.StringValue).Value) }
	state = store.GetState()
	state.Restart()
	snapshot, index, found := state.GetSnapshot(name)
	if found {
		deliver(snapshot)
	}
	state.GetEvents(name, index, 0, deliver)
	return state, texts
}

// resumeEvents recovers each actor, adds an event, and recovers it again. A recovery writes a record, so it cannot
// be a part of the description.
func (c *cluster) resumeEvents() {
	client, err := c.endpoint.connect()
	must(c.t, err)
	defer client.Close()
	store, err := eventstore.Open(c.t.Context(), client, eventstore.Options{Topic: eventsTopic})
	must(c.t, err)
	defer store.Close()
	for _, history := range histories {
		for _, end := range []int{history.events, history.events + 1} {
			var want []string
			if history.snapshot > 0 {
				want = append(want, "snapshot")
			}
			for index := history.snapshot; index < end; index++ {
				want = append(want, eventText(history.name, index))
			}
			state, got := recoverActor(store, history.name)
			if !slices.Equal(got, want) {
				c.t.Fatalf("the history of %s differs: got %d messages, want %d", history.name, len(got), len(want))
			}
			state.PersistEvent(history.name, end, wrapperspb.String(eventText(history.name, end)))
		}
	}
}
