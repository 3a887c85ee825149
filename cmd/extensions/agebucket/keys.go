package agebucket

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"filippo.io/age"

	"github.com/chronik-go/chronik/internal/textfile"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	maxKeyFileBytes = 64 << 10
	idBytes         = 8
)

// member is what a keyring says of one of the operator's keys.
type member struct {
	ID        string `json:"id"`
	Recipient string `json:"recipient"`
	// Proof is derived from the secret key. It shows that the keyring comes from somebody who has that key,
	// or who could open an earlier keyring.
	Proof string `json:"proof"`
}

// key is one of the operator's secret keys.
type key struct {
	member
	identity age.Identity
}

func keyOf(identity age.Identity, secret, recipient fmt.Stringer) key {
	proof := sha256.Sum256([]byte("chronik keyring proof\n" + secret.String()))
	return key{member{idOf(recipient), recipient.String(), hex.EncodeToString(proof[:])}, identity}
}

func idOf(recipient fmt.Stringer) string {
	sum := sha256.Sum256([]byte(recipient.String()))
	return hex.EncodeToString(sum[:idBytes])
}

func idsOf(keys []key) (ids []string) {
	for _, one := range keys {
		ids = append(ids, one.ID)
	}
	return ids
}

// NewKeyFile creates a file with a new key, which only its owner can read, and returns the id of the key.
func NewKeyFile(path string) (id string, err error) {
	identity, err := age.GenerateHybridIdentity()
	if err != nil {
		return "", err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return "", err
	}
	id = idOf(identity.Recipient())
	_, err = fmt.Fprintf(file, "# key %s\n%s\n", id, identity)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return "", errors.Join(err, os.Remove(path))
	}
	return id, vfs.OS().SyncDir(filepath.Dir(path))
}

// readKeyFile returns at least one key. Its errors quote nothing of the file.
func readKeyFile(path string) (keys []key, err error) {
	if strings.Contains(path, "AGE-SECRET-KEY-") {
		return nil, errors.New("got a secret key, want the name of a file that has it")
	}
	text, err := vfs.ReadFile(vfs.OS(), path, maxKeyFileBytes)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil {
		return nil, fmt.Errorf("read the age keys: %w", err)
	}
	for i, line := range bytes.Split(text, []byte("\n")) {
		if line = bytes.TrimSpace(line); len(line) == 0 || line[0] == '#' {
			continue
		}
		if hybrid, err := age.ParseHybridIdentity(string(line)); err == nil {
			keys = append(keys, keyOf(hybrid, hybrid, hybrid.Recipient()))
		} else if classic, err := age.ParseX25519Identity(string(line)); err == nil {
			keys = append(keys, keyOf(classic, classic, classic.Recipient()))
		} else {
			return nil, fmt.Errorf("line %d of %s is no secret key of age (AGE-SECRET-KEY-...)", i+1, path)
		}
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("%s has no key; chronik-server encryption new-key writes one", path)
	}
	return keys, nil
}

// recipient hides the labels of the key, since age refuses to mix post-quantum keys with others.
func (m member) recipient() (age.Recipient, error) {
	type unlabelled struct{ age.Recipient }
	if hybrid, err := age.ParseHybridRecipient(m.Recipient); err == nil {
		return unlabelled{hybrid}, nil
	}
	//lint:ignore SA1019 Operators may have such keys already; new ones are post-quantum.
	return age.ParseX25519Recipient(m.Recipient)
}
