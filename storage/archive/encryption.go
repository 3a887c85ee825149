package archive

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"

	"github.com/chronik-go/chronik/internal/serveronly"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
)

// An encrypted prefix has a fence, which looks like the owner with the highest possible number, in a newer
// format. Release 0.5.0 therefore neither reads, writes nor removes anything there. A node without keys finds
// the fence in the listing of the owners, which it needs anyway.
const (
	fenceName  = folderOwners + "/4294967295"
	fenceLines = "chronik-owner 2\nencrypted\n"
	// FolderKeyring has the wrapped identities of an encrypted prefix.
	FolderKeyring = "age-keyring"
)

// ErrKey says that the keys of this node do not fit the bucket. It says nothing about any object.
var ErrKey = errors.New("wrong key")

// Encrypted is a bucket that encrypts its objects. A read of an object that is not authentic returns
// partitionlog.ErrChanged.
type Encrypted interface {
	bucket.Bucket
	// Load reads the newest keyring, if there is one. With required, a missing one is an error.
	Load(ctx context.Context, required bool) error
	// CheckPlain is called after Load has succeeded and an owner was found. It returns an error if the prefix
	// has no keyring, unless its plain objects are accepted.
	CheckPlain(own bool) error
	// Create gives an empty prefix its keyring.
	Create(ctx context.Context) error
	// Maintain repairs and updates the keyring for the owner with a number, and reports whether there is one.
	Maintain(ctx context.Context, owner uint32) (encrypted bool, err error)
}

// KeyOptions says how a node or a command encrypts.
type KeyOptions struct {
	File        string // has the operator's keys; if it is empty, an encrypted prefix is refused
	AcceptPlain bool   // A plain prefix of this cluster is read, and is encrypted once MayBegin is true.
	MayBegin    func() bool
	Node        int32

	// Copy is the node's copy of the keyring in FS, by which it notices that the bucket has gone back to an
	// older keyring or to none. It may be empty.
	Copy         string
	ReadOnlyCopy bool
	FS           vfs.FS
}

// Encrypt wraps a bucket. It reads the key file, and sends no request.
var Encrypt serveronly.Slot[func(bucket.Bucket, KeyOptions) (Encrypted, error)]

type encryption struct {
	options KeyOptions
	bucket  Encrypted // nil without keys
}

// KeyringFile returns the name that KeyOptions.Copy has in a data directory. Each URL has its own.
func KeyringFile(b bucket.Bucket) string {
	return fmt.Sprintf("remote-keyring-%08x", crc32.Checksum([]byte(b.String()), castagnoli))
}

// StaysPlain reports whether an object is never encrypted. Those of owners and nodes have only cluster ids,
// and clusters with other keys have to read them.
func StaysPlain(name string) bool {
	top, rest, _ := strings.Cut(name, "/")
	return top == folderOwners || top == FolderKeyring || strings.HasPrefix(rest, "nodes/")
}

// UseKeys makes p encrypt, if the options name a key file. It must be called before p is used.
func (p *Prefix) UseKeys(options KeyOptions) error {
	if p.keys.options = options; options.File == "" {
		return nil
	}
	encrypt, err := Encrypt.Get("remote.age_key_file")
	if err != nil {
		return err
	}
	if p.keys.bucket, err = encrypt(p.bucket, options); err == nil {
		p.bucket = p.keys.bucket
	}
	return err
}

// checkKeys fails unless this node can read the prefix. All writes and removals rest on a check of the owner,
// and so on this one.
func (p *Prefix) checkKeys(ctx context.Context, fenced bool) error {
	if p.keys.bucket != nil {
		return p.keys.bucket.Load(ctx, fenced)
	}
	missing := fmt.Errorf("%s is encrypted, and remote.age_key_file is not set", p.bucket)
	if fenced {
		return missing
	}
	if p.root.Load() != nil {
		return nil
	}
	// The fence may have been removed, so a process looks further until it has found an owner.
	if options := p.keys.options; options.Copy != "" {
		if _, err := options.FS.Stat(options.Copy); err == nil {
			return fmt.Errorf("%w; if it was emptied to become a plain one, remove %s", missing, options.Copy)
		} else if !vfs.IsNotExist(err) {
			return err
		}
	}
	keyrings, err := p.bucket.Within("").List(ctx, FolderKeyring)
	if len(keyrings) > 0 {
		return missing
	}
	return err
}

// maintainKeys is called for the owner. In a prefix that was plain, the fence follows the keyring, because a
// fence without a keyring means that the keyring is lost.
func (p *Prefix) maintainKeys(ctx context.Context, found foundOwner) error {
	if p.keys.bucket == nil {
		return nil
	}
	encrypted, err := p.keys.bucket.Maintain(ctx, found.Owner)
	if encrypted && !found.fenced {
		err = errors.Join(err, p.putFence(ctx))
	}
	return err
}

func (p *Prefix) putFence(ctx context.Context) error {
	return putIfAbsent(ctx, p.bucket, fenceName, withChecksum(fenceLines))
}
