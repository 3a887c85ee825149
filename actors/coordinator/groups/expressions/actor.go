package expressions

import (
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Options configure the expressions actor.
type Options struct {
	Image    func() *image.Image
	Metadata kit.Address
	Log      zerolog.Logger
}

// notifyInterval is the minimum time between two change notifications, because each may bump a group's epoch.
const notifyInterval = time.Second

// Actor resolves regex subscriptions. See the package comment for its card.
type Actor struct {
	options    Options
	image      *image.Image // metadata image that table reflects
	table      *table
	followers  map[string]map[kit.Address]bool // by expression
	follows    map[kit.Address]map[string]bool // expressions by follower
	notifiedAt time.Time

	notification kit.Reminder
}

// Spec returns how to spawn the expressions actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				options: options, image: options.Image(), table: newTable(),
				followers: map[string]map[kit.Address]bool{}, follows: map[kit.Address]map[string]bool{},
			}
		},
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.Follow(a.options.Metadata, metadata.Subscribe{Who: c.Self()})
	case Follow:
		a.onFollow(c, m)
	case Leave:
		a.leave(c, m.Who, m.Expression)
	case metadata.ImageChanged:
		a.onImageChanged(c, m)
	case tell:
		a.onTell(c)
	case kit.Terminated:
		a.onTerminated(c, m)
	}
}

// onFollow sends the current matches of the expression.
func (a *Actor) onFollow(c *kit.Context, m Follow) {
	one, err := a.table.put(m.Expression, namesOf(a.image))
	if err != nil {
		m.Who.Tell(Matched{Expression: m.Expression, Err: err})
		return
	}
	if a.follows[m.Who] == nil {
		a.follows[m.Who] = map[string]bool{}
		c.Watch(m.Who)
	}
	if a.followers[m.Expression] == nil {
		a.followers[m.Expression] = map[kit.Address]bool{}
	}
	a.follows[m.Who][m.Expression] = true
	a.followers[m.Expression][m.Who] = true
	m.Who.Tell(Matched{Expression: m.Expression, Topics: one.share()})
}

// leave removes a follower of an expression, and the expression with the last one.
func (a *Actor) leave(c *kit.Context, who kit.Address, expression string) {
	delete(a.followers[expression], who)
	if len(a.followers[expression]) == 0 {
		delete(a.followers, expression)
		a.table.drop(expression)
	}
	if followed := a.follows[who]; followed != nil {
		if delete(followed, expression); len(followed) == 0 {
			delete(a.follows, who)
			c.Unwatch(who)
		}
	}
}

// onImageChanged updates the matches for created and deleted topics.
func (a *Actor) onImageChanged(c *kit.Context, m metadata.ImageChanged) {
	if a.image = m.Image; m.First {
		a.table.rebuild(func() iter.Seq[string] { return namesOf(a.image) })
	}
	for _, event := range m.Events {
		switch e := event.(type) {
		case image.TopicCreated:
			a.table.added(e.Topic.Name)
		case image.TopicDeleted:
			a.table.removed(e.Topic.Name)
		}
	}
	a.maybeNotify(c)
}

// maybeNotify sends the changed matches to their followers, at most once per notifyInterval.
func (a *Actor) maybeNotify(c *kit.Context) {
	if a.notification.IsSet() || len(a.table.changed) == 0 {
		return
	}
	if wait := a.notifiedAt.Add(notifyInterval).Sub(c.Now()); wait > 0 {
		a.notification.Set(c, wait, tell{})
		return
	}
	a.notifiedAt = c.Now()
	for _, expression := range slices.Sorted(maps.Keys(a.table.changed)) {
		topics := a.table.changed[expression].share()
		for who := range a.followers[expression] {
			who.Tell(Matched{Expression: expression, Topics: topics})
		}
	}
	clear(a.table.changed)
}

func (a *Actor) onTell(c *kit.Context) {
	a.notification.Stop()
	a.maybeNotify(c)
}

// onTerminated forgets a group that is gone.
func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	for _, expression := range slices.Collect(maps.Keys(a.follows[m.Who])) {
		a.leave(c, m.Who, expression)
	}
}

func namesOf(i *image.Image) iter.Seq[string] {
	return func(yield func(string) bool) {
		for topic := range i.Topics() {
			if !yield(topic.Name) {
				return
			}
		}
	}
}
