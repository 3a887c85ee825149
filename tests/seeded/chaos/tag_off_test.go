//go:build !synctests

package chaos

// channelMutexes is false without the build tag synctests: franz-go uses sync.Mutex.
const channelMutexes = false
