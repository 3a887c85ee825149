package secret

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

// FuzzParse reads any text as the secret of an operator. Neither the error nor the secret shows a word of it.
func FuzzParse(f *testing.F) {
	f.Add("6f1c0e9a6f1c0e9a none")
	f.Add("6f1c0e9a6f1c0e9a\t02be77d102be77d1\r\n")
	f.Add("short")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := Parse(text)
		if err == nil && len(s.words) > maxWords {
			t.Errorf("%q has %d words", text, len(s.words))
		}
		shown := fmt.Sprintf("%v %+v %#v", err, s, s)
		for word := range strings.FieldsSeq(text) {
			if len(word) >= minWord && strings.Contains(shown, word) {
				t.Errorf("%q shows %q", shown, word)
			}
		}
	})
}

// answering is a connection on which everything was sent already.
type answering struct {
	net.Conn
	sent io.Reader
}

func (a answering) Read(b []byte) (int, error) { return a.sent.Read(b) }

func (answering) Write(b []byte) (int, error) { return len(b), nil }

func (answering) SetDeadline(time.Time) error { return nil }

// FuzzListeners dials somebody who does not know the secret: whatever comes back, it is not believed.
func FuzzListeners(f *testing.F) {
	f.Add([]byte("HTTP/1.1 400 Bad Request\r\n\r\n"))
	f.Add(append([]byte(magic), make([]byte, nonceSize+1+proofSize)...))
	f.Add(append(append([]byte(magic), make([]byte, nonceSize)...), append([]byte{1}, make([]byte, proofSize)...)...))
	f.Fuzz(func(t *testing.T, sent []byte) {
		known := Secret{words: []string{first}, open: true}
		if key, err := known.Dial(answering{sent: bytes.NewReader(sent)}, handshakeTimeout); err == nil || key != nil {
			t.Errorf("%q is believed", sent)
		}
	})
}
