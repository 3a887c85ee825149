package secret

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"io"
	"net"
	"time"
)

// Sizes in bytes.
const (
	openingSize = len(magic) + nonceSize // as long as the opening of HTTP/2
	nonceSize   = 16
	proofSize   = sha256.Size
)

const magic = "chronik1"

// tlsOnly is the answer to an opening from a node that accepts only TLS. It is as long as an opening.
const tlsOnly = "chronik: TLS is required"

// TLSHandshake is the first byte of a TLS connection. No other opening begins with it.
const TLSHandshake = 0x16

// preface is how a connection of gRPC begins: that of a node without a secret.
const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"

// BulkPreface is how a bulk connection of such a node begins. It is as long as preface.
const BulkPreface = "CHRONIK BULK/1\r\n\r\nSM\r\n\r\n"

// Labels that separate the three HMACs of a handshake.
const (
	diallerLabel  = "chronik peer dialler"
	listenerLabel = "chronik peer listener"
	keyLabel      = "chronik peer key" // for the connection's key, which is never sent
)

// opening is the first message of a side.
type opening [openingSize]byte

func newOpening() (o opening) {
	copy(o[:], magic)
	_, _ = rand.Read(o[len(magic):]) // it never fails
	return o
}

func (o *opening) isOurs() bool { return bytes.HasPrefix(o[:], []byte(magic)) }

// prove returns the HMAC-SHA256, keyed with word, of the label what and both openings.
func prove(word, what string, dialler, listener *opening) []byte {
	mac := hmac.New(sha256.New, []byte(word))
	mac.Write([]byte(what))
	mac.Write(dialler[:])
	mac.Write(listener[:])
	return mac.Sum(nil)
}

// Dial runs the dialler's side of the handshake on a new connection, and returns the connection's key. The
// error is ErrNone, ErrOther, ErrUnproven, ErrTLSOnly or an I/O error; the connection is unusable after any
// of them.
func (s Secret) Dial(conn net.Conn, timeout time.Duration) (key []byte, err error) {
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, err
	}
	mine, theirs := newOpening(), opening{}
	if _, err := conn.Write(mine[:]); err != nil {
		return nil, err
	}
	if n, err := io.ReadFull(conn, theirs[:]); string(theirs[:]) == tlsOnly {
		return nil, ErrTLSOnly
	} else if n >= len(magic) && !theirs.isOurs() {
		return nil, ErrNone
	} else if err != nil {
		return nil, unanswered(err)
	}
	proofs := make([]byte, 0, maxWords*proofSize)
	for i := range maxWords {
		proofs = append(proofs, prove(s.words[min(i, len(s.words)-1)], diallerLabel, &mine, &theirs)...)
	}
	if _, err := conn.Write(proofs); err != nil {
		return nil, err
	}
	var response [1 + proofSize]byte
	if _, err := io.ReadFull(conn, response[:]); err != nil {
		return nil, unanswered(err)
	}
	if response[0] != 1 {
		return nil, ErrOther
	}
	for _, word := range s.words {
		if hmac.Equal(response[1:], prove(word, listenerLabel, &mine, &theirs)) {
			return prove(word, keyLabel, &mine, &theirs), conn.SetDeadline(time.Time{})
		}
	}
	return nil, ErrUnproven
}

var errHungUp = errors.New("the node has hung up before it has proven that it knows peer_secret")

// unanswered replaces an EOF during the handshake with errHungUp.
func unanswered(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errHungUp
	}
	return err
}

// accept is the listener's side of Dial. For an allowed peer without a secret it returns no key, and the
// bytes that it has read. After ErrNone the peer is a gRPC client that still waits for a response.
func (s Secret) accept(conn io.ReadWriter) (key, sent []byte, err error) {
	var theirs opening
	if _, err := io.ReadFull(conn, theirs[:]); err != nil {
		return nil, nil, err
	}
	switch {
	case theirs.isOurs() && s.tlsOnly:
		_, _ = io.WriteString(conn, tlsOnly) // The peer is refused in any case.
		return nil, nil, errPlaintext
	case theirs.isOurs():
	case theirs[0] == TLSHandshake:
		// The peer learns from these bytes that there is no TLS. Closing with unread data could discard them.
		if _, err := io.WriteString(conn, magic); err == nil {
			_, _ = io.CopyN(io.Discard, conn, longestFrame)
		}
		return nil, nil, errTLS
	case string(theirs[:]) != preface && string(theirs[:]) != BulkPreface:
		return nil, nil, errUnknownProtocol
	case s.open:
		return nil, theirs[:], nil
	default:
		return nil, nil, ErrNone
	}
	mine := newOpening()
	if _, err := conn.Write(mine[:]); err != nil {
		return nil, nil, err
	}
	var proofs [maxWords * proofSize]byte
	if _, err := io.ReadFull(conn, proofs[:]); err != nil {
		return nil, nil, err
	}
	for _, word := range s.words {
		want := prove(word, diallerLabel, &theirs, &mine)
		if hmac.Equal(want, proofs[:proofSize]) || hmac.Equal(want, proofs[proofSize:]) {
			_, err := conn.Write(append([]byte{1}, prove(word, listenerLabel, &theirs, &mine)...))
			return prove(word, keyLabel, &theirs, &mine), nil, err
		}
	}
	if _, err := conn.Write(make([]byte, 1+proofSize)); err != nil {
		return nil, nil, err
	}
	return nil, nil, ErrOther
}

var (
	errUnknownProtocol = errors.New("is no node of a cluster: it does not speak as one")
	errPlaintext       = errors.New("has no [peer_tls]: give it one, or set peer_tls.allow_plaintext here")
	// errTLS is not reported: a node that also allows plaintext tries TLS first.
	errTLS = errors.New("speaks TLS")
)
