package producer

import (
	"fmt"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/holdings"
)

// owedReplies has the callers that wait for a Sent, so that they get an error if the actor is replaced. It
// keeps them in blocks, because a lock and an allocation for each record would slow the producer down.
type owedReplies struct {
	holdings holdings.Set
	blocks   map[uint64]*replyBlock // by token / blockSize
	newest   *replyBlock            // spares add a lookup for each record
	next     uint64
}

// errReplaced wraps ErrTimeout, because the record may have been written.
var errReplaced = fmt.Errorf("%w: %w", ErrTimeout, errEnded)

const blockSize = 64

type replyBlock struct {
	callers [blockSize]caller
	waiting atomic.Uint64 // has a bit for each of callers
	holding holdings.Holding
}

// add returns the token under which the writer knows the caller.
func (o *owedReplies) add(to caller) (token uint64) {
	token = o.next
	o.next++
	if token%blockSize == 0 {
		o.newest = new(replyBlock)
		o.blocks[token/blockSize] = o.newest
		o.holdings.Add(&o.newest.holding, o.newest)
	}
	o.newest.callers[token%blockSize] = to
	o.newest.waiting.Or(1 << (token % blockSize))
	return token
}

// settle forgets a caller that is about to get its reply, and returns its own token. o may be nil.
func (o *owedReplies) settle(to caller) uint64 {
	if o == nil {
		return to.token
	}
	number, bit := to.token/blockSize, uint64(1)<<(to.token%blockSize)
	block := o.blocks[number]
	if block.waiting.And(^bit) == bit && number < o.next/blockSize {
		block.holding.Take()
		delete(o.blocks, number)
	}
	return block.callers[to.token%blockSize].token
}

// Free implements holdings.Resource.
func (b *replyBlock) Free() {
	waiting := b.waiting.Load()
	for i := range blockSize {
		if waiting>>i&1 == 1 {
			b.callers[i].fail(errReplaced)
		}
	}
}
