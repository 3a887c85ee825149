package access

import (
	"bufio"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"hash"
	"io"
	"math/big"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/cmd/commands/show"
)

const (
	// rounds is how often a password is hashed: Kafka's own number, which clients everywhere accept.
	rounds = 4096
	// mostPassword bounds what is read as a password, so that a wrong file is noticed at once.
	mostPassword = 1 << 20
)

// newPassword reads a password from a file, asks for it twice at a terminal, or reads standard input.
func newPassword(s *session.Session, file, user string) (string, error) {
	switch {
	case file != "":
		opened, err := os.Open(file)
		if err != nil {
			return "", session.Misuse("--new-password-file: %v", err)
		}
		defer opened.Close()
		return passwordIn(opened, file)
	case !s.CanAsk():
		return s.UnlessEnded(func() (string, error) { return passwordIn(s.Stdin, "standard input") })
	}
	name := show.Text(user)
	first, err := s.AskSecret(fmt.Sprintf("New password of %s: ", name))
	if err != nil {
		return "", err
	}
	second, err := s.AskSecret("Once more: ")
	if err == nil && first != second {
		err = errors.New("these were two different passwords; nothing was changed")
	}
	return first, err
}

// passwordIn returns the first line of a text. It does not wait for more: a person may type it into a pipe.
func passwordIn(from io.Reader, name string) (string, error) {
	text, err := bufio.NewReader(io.LimitReader(session.InUTF8(from), mostPassword+1)).ReadBytes('\n')
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return "", session.Misuse("new password: %v", err)
	case len(text) > mostPassword:
		return "", session.Misuse("new password: %s has more than %s; this cannot be right",
			name, show.Bytes(mostPassword))
	}
	password := session.FirstLine(text)
	if password == "" {
		return "", session.Misuse("new password: the first line of %s is empty", name)
	}
	if strings.ContainsRune(password, 0) {
		return "", session.Misuse("new password: %s has a zero byte; save it as UTF-8", name)
	}
	return password, nil
}

// mechanisms are the ways to log in with a password, and how each hashes it.
var mechanisms = []struct {
	mechanism kadm.ScramMechanism
	hash      func() hash.Hash
	size      int
}{
	{kadm.ScramSha256, sha256.New, sha256.Size},
	{kadm.ScramSha512, sha512.New, sha512.Size},
}

// salted returns what the cluster gets of a password for a mechanism. The salt looks like those of Kafka's
// tools, 130 bits as text: a broker that hides which users exist makes up such ones for the others.
func salted(user, password string, of kadm.ScramMechanism) (kadm.UpsertSCRAM, error) {
	bits, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 130))
	if err != nil {
		return kadm.UpsertSCRAM{}, err
	}
	one := kadm.UpsertSCRAM{User: user, Mechanism: of, Iterations: rounds, Salt: []byte(bits.Text(36))}
	for _, known := range mechanisms {
		if known.mechanism == of {
			one.SaltedPassword, err = pbkdf2.Key(known.hash, password, one.Salt, rounds, known.size)
		}
	}
	return one, err
}
