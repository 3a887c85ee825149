package secret

import (
	"bytes"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
)

// meet has two nodes prove themselves to each other and returns what each gets.
func meet(t *testing.T, dialler, listener Secret) (keys [2][]byte, errs [2]error) {
	t.Helper()
	near, far := net.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		if keys[1], _, errs[1] = listener.accept(far); errs[1] != nil {
			_ = far.Close() // a node that refuses another one hangs up
		}
	}()
	keys[0], errs[0] = dialler.Dial(near, handshakeTimeout)
	_ = near.Close()
	<-done
	_ = far.Close()
	return keys, errs
}

func TestNodesWithAWordInCommonBelieveEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, words := range [][2]string{
			{first, first}, {first + " " + second, first}, {first + " " + second, second}, {second, first + " " + second},
			{first + " " + second, second + " " + first}, {first + " none", first},
		} {
			keys, errs := meet(t, mustParse(t, words[0]), mustParse(t, words[1]))
			if errs[0] != nil || errs[1] != nil || len(keys[0]) != proofSize || !bytes.Equal(keys[0], keys[1]) {
				t.Errorf("got %v and keys %x, want the same key", errs, keys)
			}
		}
		one, _ := meet(t, mustParse(t, first), mustParse(t, first))
		other, _ := meet(t, mustParse(t, first), mustParse(t, first))
		if bytes.Equal(one[0], other[0]) {
			t.Error("two connections have the same key")
		}
	})
}

func TestNodesWithoutOneDoNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, errs := meet(t, mustParse(t, first), mustParse(t, second))
		if !errors.Is(errs[0], ErrOther) || !errors.Is(errs[1], ErrOther) {
			t.Errorf("got %v, want both to say that the secrets differ", errs)
		}
	})
}

// TestWhatIsRecordedProvesNothing: everything that a node has sent is sent again, to the same secret.
func TestWhatIsRecordedProvesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		known := mustParse(t, first)
		near, far := net.Pipe()
		var sent bytes.Buffer
		go func() { _, _, _ = known.accept(far) }()
		if _, err := known.Dial(recorded{near, &sent}, handshakeTimeout); err != nil {
			t.Fatal(err)
		}
		again, end := net.Pipe()
		defer again.Close()
		go func() { _, _ = io.Copy(io.Discard, again) }()
		go func() { _, _ = again.Write(sent.Bytes()) }()
		if _, _, err := known.accept(end); !errors.Is(err, ErrOther) {
			t.Errorf("got %v, want a repeated proof refused", err)
		}
	})
}

// recorded is a connection that notes what is written.
type recorded struct {
	net.Conn
	sent *bytes.Buffer
}

func (r recorded) Write(b []byte) (int, error) {
	r.sent.Write(b)
	return r.Conn.Write(b)
}

// TestWhatIsSentBackProvesNothing: the other side knows no secret, and answers with what it gets.
func TestWhatIsSentBackProvesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		go func() {
			var o opening
			_, _ = io.ReadFull(far, o[:])
			_, _ = far.Write(o[:])
			var proofs [maxWords * proofSize]byte
			_, _ = io.ReadFull(far, proofs[:])
			_, _ = far.Write(append([]byte{1}, proofs[:proofSize]...))
		}()
		if _, err := mustParse(t, first).Dial(near, handshakeTimeout); !errors.Is(err, ErrUnproven) {
			t.Errorf("got %v, want the echo refused", err)
		}
	})
}

// stream has what an unauthenticated client sends, and takes every answer.
type stream struct{ io.Reader }

func (stream) Write(b []byte) (int, error) { return len(b), nil }

func FuzzAccept(f *testing.F) {
	f.Add([]byte(preface))
	f.Add([]byte("GET / HTTP/1.1\r\nHost: chronik\r\n\r\n"))
	f.Add(append([]byte(magic), make([]byte, 200)...))
	f.Add([]byte{0x16, 3, 1, 0, 200, 1, 0, 0, 196, 3, 3})
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, sent []byte) {
		if key, _, err := (Secret{words: []string{first}}).accept(stream{bytes.NewReader(sent)}); err == nil || key != nil {
			t.Errorf("got somebody in with %q", sent)
		}
	})
}
