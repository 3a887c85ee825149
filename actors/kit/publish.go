package kit

// OnPublished registers the function that gets what this actor and its descendants pass to Publish, and a
// Failure for each of them that panics or hangs. It runs on their goroutines, so it must be safe for
// concurrent use and must not block. A later call replaces it.
func (c *Context) OnPublished(handle func(event any)) { c.cell.onPublished.Store(&handle) }

// Publish passes an event to the function that the actor, or else its nearest ancestor, has registered with
// OnPublished. Without one, the event is dropped.
func (c *Context) Publish(event any) {
	c.step()
	c.cell.publish(event)
}

func (c *cell) publish(event any) {
	for ; c != nil; c = c.parent {
		if handle := c.onPublished.Load(); handle != nil {
			(*handle)(event)
			return
		}
	}
}
