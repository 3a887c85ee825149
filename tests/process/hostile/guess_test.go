package hostile

import (
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Attacks on logins. Each attempt has a connection of its own. Attempts begin at a fixed rate and do not wait for
// each other.
const (
	plainKind       = "PLAIN"
	scramKind       = "SCRAM"
	secureKind      = "TLS" // with PLAIN
	secureScramKind = "TLS with SCRAM"
)

// guess tries a password with PLAIN. The deed is done when the broker has it.
func (a *attacker) guess() {
	if a.handshake("PLAIN") == nil {
		a.countAction()
		a.wrongPassword()
	}
}

// guessSecure tries a password with PLAIN over TLS. The deed is done when the broker has the connection, because
// the broker decides which connections get a handshake.
func (a *attacker) guessSecure() {
	a.countAction()
	a.encrypt()
	if a.handshake("PLAIN") == nil {
		a.wrongPassword()
	}
}

// guessSecureScram tries SCRAM over TLS, which costs the broker a handshake and no key derivation.
func (a *attacker) guessSecureScram() {
	a.encrypt()
	a.guessScram()
}

// encrypt puts TLS on the connection, and accepts any certificate.
func (a *attacker) encrypt() { a.Conn = tls.Client(a.Conn, &tls.Config{InsecureSkipVerify: true}) }

func (a *attacker) wrongPassword() {
	_, _ = a.authenticate(fmt.Sprintf("\x00admin\x00wrong-%d", a.random.Uint64()))
}

// guessScram makes up the proof that it knows the password: that costs the broker as much as a real one.
func (a *attacker) guessScram() {
	if a.handshake("SCRAM-SHA-256") != nil {
		return
	}
	first, err := a.authenticate(fmt.Sprintf("n,,n=admin,r=%d", a.random.Uint64()))
	if err != nil {
		return
	}
	a.countAction()
	nonce, _, _ := strings.Cut(first, ",")
	proof := make([]byte, 32)
	_, _ = a.authenticate("c=biws," + nonce + ",p=" + base64.StdEncoding.EncodeToString(proof))
}

func (a *attacker) handshake(mechanism string) error {
	_, err := a.Ask(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: mechanism})
	return err
}

// authenticate sends a message and returns the answer. Most attempts end without one.
func (a *attacker) authenticate(message string) (string, error) {
	response, err := a.Ask(&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: []byte(message)})
	if err != nil {
		return "", err
	}
	answer := response.(*kmsg.SASLAuthenticateResponse)
	if answer.ErrorCode != 0 {
		return "", errors.New("refused")
	}
	return string(answer.SASLAuthBytes), nil
}
