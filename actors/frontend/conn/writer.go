package conn

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/internal/rawio"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Sizes of the writer's steps.
const (
	// copyLimit is the largest file region that is read into memory and sent together with its
	// neighbours; above it, sendfile saves the copy and is worth a system call of its own.
	copyLimit = 32 << 10
	// scratchSize is the size of the buffer for such regions.
	scratchSize = 64 << 10
	// writeStep and fileStep are how many bytes must be sent within MaxWriteStall.
	writeStep = 256 << 10
	fileStep  = 1 << 20
)

// verifiedFor is how long the pages of a verified region are taken to stay in the page cache. What a slow
// client gets later may come from the disk again, so it is copied and verified on the way.
const verifiedFor = time.Second

// aheadWithin ends the preparation of reads for a slow client or on a slow disk, where they would expire.
const aheadWithin = 250 * time.Millisecond

// fetchReply returns the reply for a frame whose regions have just been read.
func fetchReply(frame fetch.Frame) reply { return reply{Frame: frame, verified: time.Now()} }

// writer sends replies. It holds no goroutine and no buffer while there is nothing to send. If the socket
// does not accept everything at once, a goroutine sends the rest, and lives for one flush of all replies that
// are ready.
type writer struct {
	socket  net.Conn
	tlsConn *tlsConn        // the same socket; nil without TLS
	raw     syscall.RawConn // nil with TLS, or if the socket has no file descriptor
	stall   time.Duration
	metrics *Metrics
	large   *kit.Budget // see memory

	sessions *fetch.Sessions // has the slots of catch-up reads

	// These fields serve the non-blocking writes of the actor.
	attempt attempt
	buffers [][]byte // used again, empty in between
}

func newWriter(socket net.Conn, stall time.Duration, shared *Shared) *writer {
	w := &writer{
		socket: socket, raw: descriptor(socket), stall: stall, metrics: shared.Metrics, large: shared.large,
		sessions: shared.Sessions,
	}
	w.tlsConn, _ = socket.(*tlsConn)
	return w
}

// flush is the state of one run of the writer's goroutine.
type flush struct {
	*writer
	replies   []reply // not sent yet
	begun     time.Time
	nextCheck time.Time   // when checkPinned checks again
	gone      time.Time   // when a pinned segment was first found deleted; zero if none is
	verifying io.ReaderAt // of the current region, once the reply is stale
	ahead     []func()    // prepare the next reads of a consumer that catches up
	pending   net.Buffers
	size      int
	whole     *[scratchSize]byte // from scratches, nil until it is needed
	scratch   []byte             // the part of it that belongs to pending; see borrow
}

var scratches = sync.Pool{New: func() any { return new([scratchSize]byte) }}

// These limits bound a non-blocking write by the actor.
const (
	maxTryBytes   = small // Larger replies hold a share of a budget until they are sent.
	maxTryBuffers = 256   // What one system call does not take is copied, and left to the writer's goroutine.
	maxTryFrames  = 64
	// keptBuffers is how many an idle connection keeps the slice for.
	keptBuffers = 4
)

// tryWrite writes as many replies as the socket accepts without blocking, and returns the rest. The actor
// calls it directly: most replies are small, are in memory, and fit into the socket buffer, and a goroutine
// and a message would cost more than the write.
func (w *writer) tryWrite(frames []reply) ([]reply, error) {
	buffers, fits := w.buffers[:0], (w.raw != nil || w.tlsConn != nil) && len(frames) <= maxTryFrames
	defer func() {
		clear(w.buffers[:cap(w.buffers)]) // buffers may have outgrown it
		if cap(buffers) <= keptBuffers {
			clear(buffers)
			w.buffers = buffers
		}
	}()
	for i, room := 0, int64(maxTryBytes); i < len(frames) && fits; i++ {
		room -= frames[i].Size()
		if fits = room >= 0; fits {
			buffers, fits = appendMemory(buffers, &frames[i].Frame)
		}
	}
	switch {
	case !fits:
		return frames, nil
	case w.tlsConn != nil:
		return w.tryWriteTLS(frames, buffers)
	}
	n, err := w.attempt.try(w.raw, buffers)
	if w.metrics.bytesOut.Add(float64(n)); n == 0 {
		return frames, err
	}
	var rest []byte
	for _, buffer := range buffers {
		sent := min(n, len(buffer))
		rest, n = append(rest, buffer[sent:]...), n-sent
	}
	return w.replace(frames, rest, len(rest) == 0), err
}

// appendMemory appends the parts of a frame to buffers, and reports whether all of them are in memory.
func appendMemory(buffers [][]byte, frame *fetch.Frame) (_ [][]byte, isWhole bool) {
	from := 0
	for i := range frame.Splices {
		splice := &frame.Splices[i]
		buffers, from = append(buffers, frame.Bytes[from:splice.At]), splice.At
		for at := int64(0); at < splice.Region.Length; {
			part := splice.Region.Memory(at)
			if len(part) == 0 || len(buffers) >= maxTryBuffers {
				return buffers, false
			}
			buffers, at = append(buffers, part), at+int64(len(part))
		}
	}
	return append(buffers, frame.Bytes[from:]), true
}

// replace releases replies that were written at least in part. Unless all is sent, it returns one reply with
// the remaining bytes in their place.
func (w *writer) replace(frames []reply, rest []byte, isSent bool) []reply {
	for i := range frames {
		frames[i].release(w.large)
	}
	if clear(frames); isSent {
		return nil
	}
	frames[0].Bytes = rest
	return frames[:1]
}

// tryWriteTLS is tryWrite for TLS. If encrypted records remain in the transport, it returns a reply without
// bytes, so that the writer's goroutine flushes them.
func (w *writer) tryWriteTLS(frames []reply, buffers [][]byte) ([]reply, error) {
	whole := copyBuffers.Get().(*[writeStep]byte) // Each Write makes at least one record.
	defer copyBuffers.Put(whole)
	joined := whole[:0]
	for _, buffer := range buffers {
		joined = append(joined, buffer...)
	}
	if _, err := w.tlsConn.Write(joined); err != nil {
		return frames, err
	}
	w.metrics.bytesOut.Add(float64(len(joined)))
	empty, err := w.tlsConn.transport.flushNow()
	return w.replace(frames, nil, empty), err
}

// run is the goroutine of one flush. The replies belong to it.
func (w *writer) run(conn *stats, replies []reply, l load) {
	conn.actor.Tell(flushed{load: l, err: explainTimeout(w.write(replies), errNotRead)})
}

// write sends the replies, and releases all of them even after an error. It finally clears the write
// deadline, which would otherwise fail a later tryWrite.
func (w *writer) write(replies []reply) (err error) {
	f := flush{writer: w, replies: replies, begun: time.Now()}
	defer func() {
		for i := range replies {
			replies[i].release(w.large)
		}
		if f.whole != nil {
			scratches.Put(f.whole)
		}
		if reason := recover(); reason != nil {
			err = fmt.Errorf("%w: %v", errWriterPanic, reason)
		}
		if err == nil {
			err = w.socket.SetWriteDeadline(time.Time{})
		}
	}()
	for i := range replies {
		f.replies = replies[i:]
		if err := f.frame(&replies[i].Frame); err != nil {
			return err
		}
		replies[i].Frame.Release() // what is still to be sent of it is in memory
	}
	f.replies = nil
	if err := f.step(); err != nil {
		return err
	}
	for _, prepare := range f.ahead {
		if time.Since(f.begun) >= aheadWithin || !w.inFreeSlot(prepare) {
			break
		}
	}
	return nil
}

// inFreeSlot prepares a read if that delays no fetch that catches up, and reports whether it has.
func (w *writer) inFreeSlot(prepare func()) bool {
	ticket := w.sessions.CatchUpSlots().TryAcquire()
	if ticket != nil {
		defer ticket.Release()
		prepare()
	}
	return ticket != nil
}

// frame adds one reply.
func (f *flush) frame(frame *fetch.Frame) error {
	from := 0
	for i := range frame.Splices {
		splice := &frame.Splices[i]
		if err := f.bytes(frame.Bytes[from:splice.At]); err != nil {
			return err
		}
		from = splice.At
		// The next read is announced before the client can ask for it.
		if prepare := splice.Region.ReadAhead(); prepare != nil {
			f.ahead = append(f.ahead, prepare)
		}
		if err := f.region(&splice.Region); err != nil {
			return err
		}
	}
	return f.bytes(frame.Bytes[from:])
}

// bytes adds memory that stays as it is until it has been sent.
func (f *flush) bytes(data []byte) error {
	for len(data) > 0 {
		part := data[:min(len(data), writeStep-f.size)]
		data = data[len(part):]
		f.pending = append(f.pending, part)
		f.size += len(part)
		if f.size == writeStep {
			if err := f.step(); err != nil {
				return err
			}
		}
	}
	return nil
}

// region adds a file region.
func (f *flush) region(r *partitionlog.Region) error {
	if f.verifying = nil; r.Length > copyLimit {
		return f.send(r)
	}
	piece, err := f.borrow(int(r.Length))
	if err != nil {
		return err
	}
	if _, err := f.read(r, piece, 0); err != nil {
		return fmt.Errorf("%w: %w", errReadSegment, err)
	}
	return f.bytes(piece)
}

// stale reports whether the regions of the current reply have to be verified again.
func (f *flush) stale() bool {
	verified := f.replies[0].verified
	return !verified.IsZero() && time.Since(verified) > verifiedFor
}

// read reads the next part of the current region. An error ends the connection before the response is whole.
func (f *flush) read(r *partitionlog.Region, part []byte, at int64) (int, error) {
	if !f.stale() {
		return r.ReadAt(part, at)
	}
	if f.verifying == nil {
		f.verifying = r.Verifying()
	}
	return f.verifying.ReadAt(part, at)
}

// borrow returns memory for a piece of at most copyLimit bytes that is added next. The memory is reused after
// each step, so a piece must be sent completely in the step to which it is added: if a part of it waited for
// the next step, the next piece would overwrite it.
func (f *flush) borrow(length int) ([]byte, error) {
	if f.whole == nil {
		f.whole = scratches.Get().(*[scratchSize]byte)
		f.scratch = f.whole[:0]
	}
	if cap(f.scratch)-len(f.scratch) < length || writeStep-f.size < length && !planted.ScratchEarly {
		if err := f.step(); err != nil {
			return nil, err
		}
	}
	at := len(f.scratch)
	f.scratch = f.scratch[:at+length]
	return f.scratch[at:], nil
}

// checkPinned is called before each write. An unsent response pins deleted segments on disk, and memory that
// other clients may be waiting for. A client that reads very slowly could pin them for days, so checkPinned
// fails the flush once that has lasted for MaxWriteStall.
func (f *flush) checkPinned() error {
	now := time.Now()
	if now.Before(f.nextCheck) {
		return nil
	}
	f.nextCheck = now.Add(f.stall / checksPerStall)
	memory, deleted := f.pinned()
	switch {
	case memory && f.large.Wanted() && now.Sub(f.begun) > f.stall:
		return errKeepsMemory
	case !deleted:
		f.gone = time.Time{}
	case f.gone.IsZero():
		f.gone = now
	case now.Sub(f.gone) > f.stall:
		return errKeepsDeleted
	}
	return nil
}

// checksPerStall is how often checkPinned checks within MaxWriteStall.
const checksPerStall = 16

// pinned reports whether the unsent replies pin memory for large responses, and whether they pin deleted
// segments.
func (f *flush) pinned() (memory, deleted bool) {
	for i := range f.replies {
		one := &f.replies[i]
		memory = memory || one.kept > 0
		for j := range one.Splices {
			if one.Splices[j].Region.HoldsDeletedFile() {
				return memory, true
			}
		}
	}
	return memory, false
}

var (
	errReadSegment  = errors.New("read segment")
	errWriterPanic  = errors.New("writer failed")
	errKeepsDeleted = errors.New("client takes too long to read what has been deleted")
	errKeepsMemory  = errors.New("client takes too long to read a large answer, and others wait for the memory")
)

// step sends the replies that were added.
func (f *flush) step() error {
	if f.size > 0 || f.tlsConn != nil {
		if err := f.setDeadline(); err != nil {
			return err
		}
		if err := f.push(); err != nil {
			return err
		}
		f.metrics.bytesOut.Add(float64(f.size))
	}
	clear(f.pending)
	f.pending, f.size, f.scratch = f.pending[:0], 0, f.scratch[:0]
	return nil
}

func (f *flush) push() error {
	if socket, is := f.socket.(rawio.VectorWriter); is {
		return socket.WriteVectors(f.pending)
	}
	pending := f.pending
	if _, err := pending.WriteTo(f.socket); err != nil || f.tlsConn == nil {
		return err
	}
	return f.tlsConn.transport.flush()
}

// setDeadline sets the write deadline for the next part.
func (f *flush) setDeadline() error {
	if err := f.checkPinned(); err != nil {
		return err
	}
	return f.socket.SetWriteDeadline(time.Now().Add(f.stall))
}

var copyBuffers = sync.Pool{New: func() any { return new([writeStep]byte) }}

// copyFile sends a part of a region through memory: for small pieces, for sockets and files without a
// descriptor, and for TLS. What the region has in memory already is sent from there.
func (f *flush) copyFile(r *partitionlog.Region, at, end int64) error {
	whole := copyBuffers.Get().(*[writeStep]byte)
	defer copyBuffers.Put(whole) // each step has sent its part
	for at < end {
		part := r.Memory(at)
		isCopied := len(part) == 0
		if part = part[:min(int64(len(part)), end-at)]; isCopied {
			part = whole[:r.Align(at, min(writeStep, end-at))]
			if n, err := f.read(r, part, at); n < len(part) {
				return fmt.Errorf("%w: %w", errReadSegment, cmp.Or(err, io.ErrUnexpectedEOF))
			}
		}
		if err := f.bytes(part); err != nil {
			return err
		}
		if at += int64(len(part)); isCopied || at == end { // The region may be released after its end.
			if err := f.step(); err != nil {
				return err
			}
		}
	}
	return nil
}
