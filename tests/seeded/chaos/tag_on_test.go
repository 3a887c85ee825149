//go:build synctests

package chaos

// channelMutexes is true when franz-go builds its mutexes from channels. It holds some of them across requests, and
// the virtual clock advances while a goroutine waits for a channel, but not while it waits for a sync.Mutex.
const channelMutexes = true
