package admin

// DataDir is a directory of data_dirs, which Kafka calls a log directory.
type DataDir struct {
	Path  string `json:"path"`
	State string `json:"state"`           // one of the constants below
	Error string `json:"error,omitempty"` // why it or one of its shards has failed
	Disk         // zero if it has failed

	Shards       int   `json:"shards"`
	Replicas     int   `json:"replicas"`
	ReplicaBytes int64 `json:"replica_bytes"` // the size of their logs on this node
}

// The states of a DataDir. Of several that apply, it has the last.
const (
	DirOnline   = "online"
	DirCordoned = "cordoned" // It gets no new replicas.
	DirDraining = "draining" // Its replicas move to other directories.
	DirDrained  = "drained"  // It is draining, and has no replicas.
	DirFull     = "full"
	DirFailed   = "failed"
)

// fullDisks returns the paths of the directories that take no records.
func (s *Status) fullDisks() (paths []string) {
	for _, dir := range s.Disks {
		if dir.LacksInodes {
			paths = append(paths, dir.Path+" (too few inodes)")
		} else if dir.Full {
			paths = append(paths, dir.Path)
		}
	}
	return paths
}
