package resync

import (
	"sync"

	"github.com/chronik-go/chronik/actors/kit"
)

// Inbox keeps messages of type T that their senders do not repeat. The copy in the mailbox only wakes the
// actor, which calls Drain then and at each tick. So it handles each message once and in order, even if that
// copy is lost. The zero value is empty.
type Inbox[T any] struct {
	mutex    sync.Mutex
	messages []T
}

// Address returns what senders use in place of the actor's address. Other types of messages pass through.
func (i *Inbox[T]) Address(actor kit.Address) kit.Address {
	return kit.AddressFor(actor.ID(), func(message any) {
		if kept, is := message.(T); is {
			i.mutex.Lock()
			i.messages = append(i.messages, kept)
			i.mutex.Unlock()
		}
		actor.Tell(message)
	})
}

// Drain handles the messages that have arrived since the last call.
func (i *Inbox[T]) Drain(c *kit.Context, handle func(*kit.Context, T)) {
	i.mutex.Lock()
	messages := i.messages
	i.messages = nil
	i.mutex.Unlock()
	for _, message := range messages {
		handle(c, message)
	}
}
