package producer

// probe is the state of a queue whose oldest batch was refused for its content after an attempt with an
// unknown outcome. A broker checks the content before it looks for duplicates, and its limits and its clock
// change. So that attempt may have stored the batch and its successors, and new numbers would repeat them.
//
// The queue finds out by sending a part of the batch under the same sequence number. If the broker stores the
// part, nothing was stored before. Otherwise it responds with OUT_OF_ORDER_SEQUENCE_NUMBER.
type probe struct {
	sequence int32
	// limit is the fewest records of an attempt that may have been stored under sequence. A new part must have
	// fewer, because a broker recognizes a duplicate only by its first and last sequence number.
	limit   int
	refusal error
}

// isolateRefused handles an oldest batch whose content the broker has refused.
func (w *writer) isolateRefused(q *queue, err error) {
	switch oldest := q.batches[0]; {
	case oldest.maybeWritten && w.transactionalID != nil:
		w.failBatches(q, len(q.batches), err)
	case oldest.maybeWritten:
		w.prepareProbe(q, err)
	case len(oldest.entries) == 1:
		w.failBatches(q, 1, err)
	default:
		q.splitOldest()
		w.renumber(q, oldest)
	}
}

// prepareProbe splits the refused batch, or fails it if it has one record, and makes the next batch a probe.
func (w *writer) prepareProbe(q *queue, refusal error) {
	refused := q.batches[0]
	if q.probe == nil {
		q.probe = &probe{sequence: refused.sequence, limit: len(refused.entries), refusal: refusal}
	}
	if q.probe.limit == 1 || len(refused.entries) == 1 && q.maybeWritten() == 1 {
		w.failBatches(q, q.maybeWritten(), refusal)
		return
	}
	if len(refused.entries) == 1 {
		w.dropOldest(q, refusal)
	} else {
		q.splitOldest()
	}
	if !q.batches[0].maybeWritten { // Nothing was written behind a batch that was not.
		w.renumber(q, refused)
		return
	}
	for len(q.batches[0].entries) >= q.probe.limit {
		q.splitOldest()
	}
	for _, b := range q.batches {
		b.encoded = nil
	}
	q.next.Sequence = q.probe.sequence
}
