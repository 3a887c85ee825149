package conn

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/internal/holdings"
)

// reply is a frame and its share of the memory for large answers. It has one owner, who sends or releases it.
type reply struct {
	fetch.Frame
	verified time.Time // when the regions were read; zero for other replies
	kept     int64
	holding  *holdings.Holding // is set while the actor has a reply with files or memory
	delay    *delay            // of an injected fault, or nil
}

// hold enters the files and the memory in the holdings of the connection.
func (r *reply) hold(set *holdings.Set, large *kit.Budget) {
	if r.kept > 0 || len(r.Splices) > 0 {
		held := *r
		r.holding = set.Hold(func() { held.release(large) })
	}
}

// release gives the files and the memory back.
func (r *reply) release(large *kit.Budget) {
	if r.holding != nil {
		r.holding.Release()
		return
	}
	r.Frame.Release()
	if r.kept > 0 {
		large.Release(r.kept)
		r.kept = 0
	}
}

// load is the total size of the unsent replies.
type load struct {
	replies int
	bytes   int64 // counted against MaxQueuedBytes
	sent    int64 // bytes on the wire, including file regions
	fetches int   // replies that have file regions
}

// spliceCost is how many bytes a file region counts against MaxQueuedBytes, since it keeps a file open.
const spliceCost = 4 << 10

func loadOf(replies ...reply) load {
	l := load{replies: len(replies)}
	for i := range replies {
		l.bytes += int64(len(replies[i].Bytes) + spliceCost*len(replies[i].Splices))
		l.sent += replies[i].Size()
		if len(replies[i].Splices) > 0 {
			l.fetches++
		}
	}
	return l
}
