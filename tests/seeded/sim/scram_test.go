package sim

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// scram is what a client says to log in by SCRAM-SHA-256 (RFC 5802). The libraries for that hash each password four
// thousand times, which takes longer than all that a node does meanwhile. Nodes see only what comes of it, so here
// one hash is enough.
type scram struct {
	password string
	first    string // without its header
	proven   []byte // the signature that the node has to know
}

// salted returns what a client makes of a password.
func salted(password string, salt []byte) []byte {
	sum := sha256.Sum256(append([]byte(password), salt...))
	return sum[:]
}

func newScram(name, password string, nonce uint64) *scram {
	return &scram{password: password, first: fmt.Sprintf("n=%s,r=%016x", name, nonce)}
}

func (s *scram) begin() []byte { return []byte("n,," + s.first) }

// prove answers the challenge of the node: "r=" nonce ",s=" salt ",i=" iterations.
func (s *scram) prove(challenge []byte) ([]byte, error) {
	parts := strings.Split(string(challenge), ",")
	if len(parts) != 3 || !strings.HasPrefix(parts[1], "s=") {
		return nil, fmt.Errorf("no challenge: %q", challenge)
	}
	salt, err := base64.StdEncoding.DecodeString(parts[1][2:])
	if err != nil {
		return nil, fmt.Errorf("no salt in %q: %w", challenge, err)
	}
	last := "c=biws," + parts[0]
	text := s.first + "," + string(challenge) + "," + last
	secret := salted(s.password, salt)
	known := users.FromSalted(users.SHA256, secret, salt, 0)
	proof, signature := mac(secret, "Client Key"), mac(known.StoredKey, text)
	for i := range proof {
		proof[i] ^= signature[i]
	}
	s.proven = mac(known.ServerKey, text)
	return []byte(last + ",p=" + base64.StdEncoding.EncodeToString(proof)), nil
}

// trusts reports whether the last words of a node show that it knows the password, too.
func (s *scram) trusts(last []byte) bool {
	return bytes.Equal(last, []byte("v="+base64.StdEncoding.EncodeToString(s.proven)))
}

func mac(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// logIn has a client say who it is, and tells whether it was let in: neither if the connection ends before. It asks
// something in the same breath, which only those get an answer to who are in.
func (l *line) logIn(one *account, password string, then func(in bool)) {
	r := kmsg.NewPtrSASLHandshakeRequest()
	r.Version, r.Mechanism = 1, login.ScramSHA256
	l.send(r, func(kmsg.Response) {
		s := newScram(one.name, password, l.world.scheduler.random.Uint64())
		wanted := one.expected(l.process, password) // the node looks up the user now
		l.authenticate(s.begin(), func(m *kmsg.SASLAuthenticateResponse) {
			proof, err := s.prove(m.SASLAuthBytes)
			if err != nil {
				l.world.violate("%s logs in as %s and gets %v", l.name, one.name, err)
				return
			}
			in := false
			l.authenticate(proof, func(m *kmsg.SASLAuthenticateResponse) {
				if in = m.ErrorCode == 0; in && !s.trusts(m.SASLAuthBytes) {
					l.world.violate("a node lets %s in as %s and does not know the password", l.name, one.name)
				}
				l.checkLogin(one, password, wanted, in)
				then(in)
			})
			l.question(func() {
				if !in {
					l.world.violate("%s gets an answer and is not logged in", l.name)
				}
			})
		})
	})
}

func (l *line) authenticate(message []byte, then func(*kmsg.SASLAuthenticateResponse)) {
	r := kmsg.NewPtrSASLAuthenticateRequest()
	r.Version, r.SASLAuthBytes = 2, message
	l.send(r, func(body kmsg.Response) { then(body.(*kmsg.SASLAuthenticateResponse)) })
}

// question asks something that is of no interest.
func (l *line) question(then func()) {
	r := kmsg.NewPtrMetadataRequest()
	r.Version, r.Topics = 9, []kmsg.MetadataRequestTopic{}
	l.send(r, func(kmsg.Response) { then() })
}
