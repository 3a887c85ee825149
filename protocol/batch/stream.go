package batch

import (
	"errors"
	"io"
	"sync"

	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/protocol"
)

// MaxDecompressedBytes is the maximum size of the decompressed records of one batch.
const MaxDecompressedBytes = 256 << 20

// windowBytes is the size of a stream's window. It grows only for a larger record that a caller needs whole.
const windowBytes = 64 << 10

var (
	errTruncated = errors.New("the data ends within a record")
	errTooLarge  = errors.New("the records decompress to more than is allowed")
	errLength    = errors.New("impossible length")
	errBroken    = errors.New("its fields do not fit its length")
	errLeftOver  = errors.New("there is more data")
	errMemory    = errors.New("it needs more than a quarter of the memory limit (memory.limit)")
)

// stream is a window that slides over decompressed data. Without compression the window is the data, and
// there is no decoder.
type stream struct {
	window  []byte // window[start:end] has the decompressed data
	start   int
	end     int
	total   int // decompressed so far
	decoder decoder
	state   *streamState

	produced bool // see openStream
}

// streamState is the part of a stream that lives on the heap.
type streamState struct {
	memory allowance
	held   int // the memory that was taken for records
	window [windowBytes]byte
}

var streamStates = sync.Pool{New: func() any { return new(streamState) }}

// openStream starts reading data. A codec that is not known gives UNSUPPORTED_COMPRESSION_TYPE. Data that is
// being produced must have a framing that Kafka's clients can read.
func openStream(codec Codec, data []byte, produced bool) (stream, error) {
	if codec == NoCompression {
		return stream{window: data, end: len(data), produced: produced}, nil
	}
	if codec < NoCompression || codec > Zstd {
		return stream{}, protocol.Errorf(protocol.UnsupportedCompressionType, "unknown compression %d", int8(codec))
	}
	s := stream{state: newStreamState(produced), produced: produced}
	d, err := openDecoder(codec, data, produced, &s.state.memory)
	if err != nil {
		s.close()
		code := protocol.InvalidRecord
		if errors.Is(err, errMemory) {
			code = protocol.MessageTooLarge
		}
		return stream{}, protocol.Errorf(code, "cannot read %s data: %v", codec, err)
	}
	s.window, s.decoder = s.state.window[:], d
	return s, nil
}

func newStreamState(produced bool) *streamState {
	state := streamStates.Get().(*streamState)
	if state.held, state.memory.turns = 0, readerTurns; produced {
		state.memory.turns = producerTurns
	}
	return state
}

// close gives back the decoder and the memory.
func (s *stream) close() {
	if s.decoder != nil {
		s.decoder.release()
	}
	if s.state != nil {
		s.state.memory.release()
		streamStates.Put(s.state)
	}
}

// hold takes the memory for one record, which replaces the one before. It returns false beyond the budget.
func (s *stream) hold(bytes int) bool {
	if bytes <= windowBytes {
		return true
	}
	if s.state == nil {
		s.state = newStreamState(s.produced)
	}
	return s.state.memory.grow(&s.state.held, bytes)
}

// Decompress decompresses arbitrary data, such as client telemetry. It returns an error if the result is
// longer than most bytes, or than the budget allows.
func Decompress(codec Codec, data []byte, most int) ([]byte, error) {
	if codec == NoCompression {
		if len(data) > most {
			return nil, errTooLarge
		}
		return data, nil
	}
	s, err := openStream(codec, data, false)
	if err != nil {
		return nil, err
	}
	defer s.close()
	var plain []byte
	for {
		err := s.more(1)
		switch size := len(plain) + s.end - s.start; {
		case size > most:
			return nil, errTooLarge
		case !s.hold(2 * size): // A slice that grows is there twice for a moment.
			return nil, errMemory
		}
		plain = append(plain, s.window[s.start:s.end]...)
		s.start = s.end
		switch {
		case errors.Is(err, errTruncated):
			return plain, nil // all of it was read
		case err != nil:
			return nil, err
		}
	}
}

// more makes the window hold at least need bytes, for which the caller has taken the memory. The window grows
// only when it is full, so a record that lies about its length costs little.
func (s *stream) more(need int) error {
	for s.end-s.start < need {
		if s.decoder == nil {
			return errTruncated
		}
		if s.end == len(s.window) || s.start == s.end {
			s.slideOrGrow(need)
		}
		liveness.Advance()
		n, err := s.decoder.Read(s.window[s.end:])
		s.end += n
		s.total += n
		switch {
		case s.total > MaxDecompressedBytes:
			return errTooLarge
		case n == 0 && err == io.EOF:
			return errTruncated
		case n == 0 && err != nil:
			return &codecError{err}
		}
	}
	return nil
}

// slideOrGrow moves the rest to the front of the window, or enlarges a window that is full.
func (s *stream) slideOrGrow(need int) {
	const growth = 16
	to := s.window
	if s.end-s.start == len(to) {
		to = make([]byte, min(need, growth*len(to)))
	}
	s.end = copy(to, s.window[s.start:s.end])
	s.start, s.window = 0, to
}

// pass takes the next bytes out of the stream piece by piece, and gives each piece to use unless that is nil.
func (s *stream) pass(bytes int, use func([]byte)) error {
	for bytes > 0 {
		if err := s.more(1); err != nil {
			return err
		}
		n := min(bytes, s.end-s.start)
		if use != nil {
			use(s.window[s.start : s.start+n])
		}
		s.start, bytes = s.start+n, bytes-n
	}
	return nil
}

// finished returns an error unless everything has been read.
func (s *stream) finished() error {
	switch err := s.more(1); {
	case s.end > s.start:
		return errLeftOver
	case s.decoder == nil || errors.Is(err, errTruncated):
		return nil
	default:
		return err
	}
}
