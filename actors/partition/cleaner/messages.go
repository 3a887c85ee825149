package cleaner

// Look makes the cleaner search for dirty logs now instead of at its next tick.
type Look struct{}

// tick starts the periodic search for dirty logs.
type tick struct{}

// again looks for logs that can be compacted now that the requested checkpoints exist.
type again struct{}

// adjust adapts the rates and looks for stuck tasks, while any task runs.
type adjust struct{}

// respawn replaces a failed compactor after its backoff.
type respawn struct{ number int }

// finished says that a task is done.
type finished struct{}

// assigned says that the slot of a compactor has a task.
type assigned struct{}

// step continues the task of a compactor. Only the newest one counts.
type step struct{ number uint64 }
