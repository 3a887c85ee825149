package hostile

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Who guesses passwords does not wait for an answer before the next attempt. A kind like that which is held a
// number of times begins as many logins a second, each on a connection of its own.
const (
	plainKind  = "wrong PLAIN passwords"
	scramKind  = "wrong SCRAM passwords"
	secureKind = "wrong PLAIN passwords over TLS"
)

// longestLogin is more than a broker lets an attempt wait.
const longestLogin = 12 * time.Second

// storm begins so many attempts a second until the end of the assault.
func (a *assault) storm(kind *attack, rate int) {
	defer a.done.Done()
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for begun, sent := time.Now(), 0; ; {
		for due := int(time.Since(begun).Seconds() * float64(rate)); sent < due; sent++ {
			a.done.Add(1)
			go a.attempt(kind, sent)
		}
		select {
		case <-tick.C:
		case <-a.ctx.Done():
			return
		}
	}
}

func (a *assault) attempt(kind *attack, number int) {
	defer a.done.Done()
	s, err := dialFromAfar(a.address)
	if err != nil {
		return
	}
	plain := s.Conn // which guessSecure replaces
	defer func() { _ = plain.Close() }()
	stop := context.AfterFunc(a.ctx, func() { _ = plain.Close() })
	defer stop()
	kind.act(&attacker{socket: s, ctx: a.ctx, random: rand.New(rand.NewPCG(uint64(number), 2)), kind: kind})
}

// guess tries a password with PLAIN. The deed is done when the broker has it.
func (a *attacker) guess() {
	if a.handshake("PLAIN") == nil {
		a.kind.deeds.Add(1)
		a.wrongPassword()
	}
}

// guessSecure does so over TLS, and believes every certificate. The deed is done when the broker has the
// connection: how many of them get a handshake is its decision.
func (a *attacker) guessSecure() {
	a.kind.deeds.Add(1)
	a.socket.Conn = tls.Client(a.socket.Conn, &tls.Config{InsecureSkipVerify: true})
	if a.handshake("PLAIN") == nil {
		a.wrongPassword()
	}
}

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
	a.kind.deeds.Add(1)
	nonce, _, _ := strings.Cut(first, ",")
	proof := make([]byte, 32)
	_, _ = a.authenticate("c=biws," + nonce + ",p=" + base64.StdEncoding.EncodeToString(proof))
}

func (a *attacker) handshake(mechanism string) error {
	_, err := a.ask(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: mechanism})
	return err
}

// authenticate sends a message and returns the answer. Most attempts end without one.
func (a *attacker) authenticate(message string) (string, error) {
	response, err := a.ask(&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: []byte(message)})
	if err != nil {
		return "", err
	}
	answer := response.(*kmsg.SASLAuthenticateResponse)
	if answer.ErrorCode != 0 {
		return "", errors.New("refused")
	}
	return string(answer.SASLAuthBytes), nil
}
