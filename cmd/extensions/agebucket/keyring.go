package agebucket

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"filippo.io/age"

	"github.com/chronik-go/chronik/storage/archive"
)

// formatVersion is that of keyrings and objects. A new format of objects needs a new one of the keyring, so
// that an older release refuses the bucket and does not take its objects for damaged.
const formatVersion = 1

var (
	errDamaged = errors.New("its checksum is wrong")
	errForged  = errors.New("it was not written by anybody who has one of these keys")
)

// head is the part of a stored keyring that can be read without a key. Nothing authenticates it.
type head struct {
	Version    int      `json:"version"`
	Generation uint32   `json:"generation"`
	Identity   string   `json:"identity"` // the id of the newest
	Keys       []string `json:"keys"`
}

// content is the encrypted part of a keyring.
type content struct {
	Generation uint32    `json:"generation"`
	Identities []string  `json:"identities"` // secret, oldest first; new objects get the last one
	Keys       []member  `json:"keys"`
	Retired    []string  `json:"retired"`
	Plain      plainList `json:"plain"`
}

// keyring is an opened keyring. It is immutable.
type keyring struct {
	content
	stored     []byte
	identities map[string]*age.X25519Identity // by their ids
	newest     string
}

func (c *content) has(id string) bool {
	return slices.ContainsFunc(c.Keys, func(m member) bool { return m.ID == id })
}

// admits reports whether the keyring has one of the keys, with its proof.
func (c *content) admits(keys []key) bool {
	return slices.ContainsFunc(keys, func(k key) bool { return slices.Contains(c.Keys, k.member) })
}

// add adds the keys that are new, and reports whether there were any. A retired key never comes back, so
// nodes with different key files agree in the end.
func (c *content) add(keys []key) (changed bool) {
	for _, one := range keys {
		if !c.has(one.ID) && !slices.Contains(c.Retired, one.ID) {
			c.Keys, changed = append(slices.Clip(c.Keys), one.member), true
		}
	}
	return changed
}

func (c *content) startIdentity() error {
	// A hybrid identity would add 1.5 KiB to each object.
	//lint:ignore SA1019 Breaking X25519 needs the recipient, and this one never leaves the keyring.
	identity, err := age.GenerateX25519Identity()
	if err == nil {
		c.Identities = append(slices.Clip(c.Identities), identity.String())
	}
	return err
}

func (c *content) head() head {
	h := head{Version: formatVersion, Generation: c.Generation}
	for _, one := range c.Keys {
		h.Keys = append(h.Keys, one.ID)
	}
	return h
}

// seal returns the stored form.
func (c *content) seal() ([]byte, error) {
	ring, err := c.parse()
	if err != nil {
		return nil, err
	}
	recipients := make([]age.Recipient, len(c.Keys))
	for i, one := range c.Keys {
		if recipients[i], err = one.recipient(); err != nil {
			return nil, err
		}
	}
	var rest bytes.Buffer
	h := c.head()
	h.Identity = ring.newest
	if err := json.NewEncoder(&rest).Encode(h); err != nil {
		return nil, err
	}
	sealed, err := age.Encrypt(&rest, recipients...)
	if err != nil {
		return nil, err
	}
	err = errors.Join(json.NewEncoder(sealed).Encode(c), sealed.Close())
	return fmt.Appendf(nil, "%08x %s", checksum(rest.Bytes()), rest.Bytes()), err
}

func checksum(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }

// splitKeyring returns the parts of a stored keyring, or errDamaged.
func splitKeyring(stored []byte) (h head, sealed []byte, err error) {
	sum, rest, _ := bytes.Cut(stored, []byte(" "))
	line, sealed, _ := bytes.Cut(rest, []byte("\n"))
	if string(sum) != fmt.Sprintf("%08x", checksum(rest)) || json.Unmarshal(line, &h) != nil {
		return head{}, nil, errDamaged
	}
	return h, sealed, nil
}

// openKeyring decrypts and authenticates a stored keyring.
func openKeyring(stored []byte, keys []key) (*keyring, error) {
	h, sealed, err := splitKeyring(stored)
	if err != nil {
		return nil, err
	}
	if h.Version != formatVersion {
		return nil, errors.New("it was written by a newer version")
	}
	var identities []age.Identity
	for _, one := range keys {
		identities = append(identities, one.identity)
	}
	opened, err := age.Decrypt(bytes.NewReader(sealed), identities...)
	if _, isWrong := errors.AsType[*age.NoIdentityMatchError](err); isWrong {
		return nil, errWrongKey(h, keys)
	} else if err != nil {
		return nil, errForged
	}
	var c content
	text, err := io.ReadAll(opened)
	if err != nil || json.Unmarshal(text, &c) != nil || !c.admits(keys) {
		return nil, errForged
	}
	ring, err := c.parse()
	if err == nil {
		ring.stored = stored
	}
	return ring, err
}

func errWrongKey(h head, keys []key) error {
	return fmt.Errorf("%w: it needs one of the keys %.16q, and remote.age_key_file has %q",
		archive.ErrKey, h.Keys[:min(len(h.Keys), 16)], idsOf(keys))
}

func (c *content) parse() (*keyring, error) {
	ring := &keyring{content: *c, identities: map[string]*age.X25519Identity{}}
	for _, secret := range c.Identities {
		identity, err := age.ParseX25519Identity(secret)
		if err != nil {
			return nil, errForged
		}
		ring.newest = idOf(identity.Recipient())
		ring.identities[ring.newest] = identity
	}
	if ring.newest == "" {
		return nil, errForged
	}
	return ring, nil
}
