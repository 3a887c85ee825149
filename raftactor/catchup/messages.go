package catchup

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

// Enter asks Config.Admission for permission to start a snapshot transfer. The response is Admitted.
type Enter struct {
	Who   kit.Address
	Group wal.GroupID // the group whose snapshot is fetched
}

// Refuse implements kit.Request.
func (m Enter) Refuse(err error) { m.Who.Tell(Done{Err: err}) }

// Admitted answers Enter.
type Admitted struct{}

// Leave tells Config.Admission that a transfer has ended or no longer waits.
type Leave struct{ Who kit.Address }

// arrived brings a chunk from the reader.
type arrived struct {
	chunk []byte
}

// ended reports the end of the snapshot, or the error that stopped the transfer.
type ended struct {
	err error
}

// refusalEnded says that refusedFor has passed.
type refusalEnded struct{}
