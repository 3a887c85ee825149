package agebucket

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	// keyringTTL is how long writes rely on the last look at the keyring, and so how long a retired identity
	// may still get new objects.
	keyringTTL = 10 * time.Second
	// examineInterval is how often copies of the keyring that look unchanged are read again.
	examineInterval = 10 * time.Minute
	// attempts bounds the repetitions while others change the keyring.
	attempts = 8

	copyFormat = archive.FolderKeyring + "/%010d.%c"
	copies     = "ab"
)

// ErrPlain is wrapped by the errors about a prefix that has no keyring, and whose plain objects are not
// accepted. Only the owner of the prefix can begin to encrypt it.
var ErrPlain = errors.New("has no keyring, although remote.age_key_file is set")

var errBusy = errors.New("others keep changing the keyring")

// keeper has the newest keyring that a process has seen.
type keeper struct {
	store   bucket.Bucket
	options archive.KeyOptions

	ring         atomic.Pointer[keyring]   // nil until one is opened
	loaded       atomic.Pointer[time.Time] // when the last load began; nil if it has failed
	acceptsPlain atomic.Bool               // as decided by CheckPlain
	beginning    atomic.Bool               // A goroutine takes stock of the plain objects.

	busy     chan struct{} // guards the fields below; unlike with a mutex, a wait can be cancelled
	keys     []key
	floor    head     // The next keyring must continue this one.
	saved    *keyring // what the local copy has
	listing  []bucket.Object
	examined []bucket.Object // the copies as they were listed when they were last read
	examine  time.Time       // when they are read again
	damaged  []string
}

func (k *keeper) locked(ctx context.Context, work func() error) error {
	select {
	case k.busy <- struct{}{}:
		defer func() { <-k.busy }()
		return work()
	case <-ctx.Done():
		return fmt.Errorf("wait for the keyring of %s: %w", k.store, ctx.Err())
	}
}

// Load implements archive.Encrypted.
func (k *keeper) Load(ctx context.Context, required bool) error {
	err := k.locked(ctx, func() error { return k.load(ctx) })
	if err == nil && required && k.ring.Load() == nil {
		k.acceptsPlain.Store(false)
		err = fmt.Errorf("%s is encrypted, and its keyring is lost: start a node that has used the bucket, or "+
			"bring %s/ back", k.store, archive.FolderKeyring)
	}
	return err
}

// CheckPlain implements archive.Encrypted.
func (k *keeper) CheckPlain(own bool) error {
	k.acceptsPlain.Store(own && k.options.AcceptPlain)
	switch {
	case k.ring.Load() != nil || own && k.options.AcceptPlain:
		return nil
	case own:
		return fmt.Errorf("%w; if it has never been encrypted, set remote.age_accept_plain", k.errPlain())
	}
	return fmt.Errorf("%w; a bucket that has never been encrypted is restored without that setting, and is "+
		"encrypted by its owner", k.errPlain())
}

func (k *keeper) errPlain() error {
	return fmt.Errorf("%s %w", k.store, ErrPlain)
}

// known returns a keyring without a request if it can, and nil if the prefix has none.
func (k *keeper) known(ctx context.Context) (*keyring, error) {
	if ring := k.ring.Load(); ring != nil {
		return ring, nil
	}
	err := k.Load(ctx, false)
	return k.ring.Load(), err
}

// forReading returns nil if the prefix is plain, and that is accepted.
func (k *keeper) forReading(ctx context.Context) (*keyring, error) {
	ring, err := k.known(ctx)
	if err == nil && ring == nil && !k.acceptsPlain.Load() {
		err = k.errPlain()
	}
	return ring, err
}

// forWriting is like forReading, but the keyring is recent.
func (k *keeper) forWriting(ctx context.Context) (*keyring, error) {
	if at := k.loaded.Load(); at == nil || time.Since(*at) > keyringTTL {
		if err := k.Load(ctx, false); err != nil {
			return nil, err
		}
	}
	return k.forReading(ctx)
}

// load reads the key file and the newest keyring. No error of it wraps one that is about an object, such as
// bucket.ErrMissing, since callers would take that for a verdict on their own object.
func (k *keeper) load(ctx context.Context) error {
	began := time.Now()
	keys, err := readKeyFile(k.options.File)
	if err == nil {
		k.keys = keys
		err = k.readLocalCopy()
	}
	if err == nil {
		err = k.readNewest(ctx)
		for left := attempts; errors.Is(err, errBusy) && left > 0; left-- {
			err = k.readNewest(ctx)
		}
	}
	ring := k.ring.Load()
	if err == nil && ring != nil && !ring.admits(keys) {
		err = errWrongKey(ring.head(), keys)
	}
	if err != nil {
		k.loaded.Store(nil)
		return fmt.Errorf("the keyring of %s: %w", k.store, err)
	}
	// A full disk must not stop the uploads that relieve it. The next load tries again.
	if o := k.options; ring != k.saved && o.Copy != "" && !o.ReadOnlyCopy &&
		vfs.WriteFileSync(o.FS, o.Copy, ring.stored) == nil {
		k.saved = ring
	}
	k.loaded.Store(&began)
	return nil
}

// readLocalCopy finds out what this node has seen before its start. A copy that the present keys do not open
// still has its head, and a damaged one still shows that the prefix is encrypted.
func (k *keeper) readLocalCopy() error {
	if k.ring.Load() != nil || k.options.Copy == "" {
		return nil
	}
	stored, err := vfs.ReadFile(k.options.FS, k.options.Copy, maxObjectBytes)
	if vfs.IsNotExist(err) {
		k.floor = head{}
		return nil
	} else if err != nil {
		return err
	}
	if k.floor, _, err = splitKeyring(stored); err != nil {
		k.floor.Generation = 1
	} else if ring, err := openKeyring(stored, k.keys); err == nil {
		k.saved = ring
		k.ring.Store(ring)
	}
	return nil
}

// generationOf returns 0 for an object that is no copy of a keyring.
func generationOf(name string) (generation uint32) {
	var letter rune
	if _, err := fmt.Sscanf(name, copyFormat, &generation, &letter); err != nil ||
		name != fmt.Sprintf(copyFormat, generation, letter) {
		return 0
	}
	return generation
}

func (k *keeper) readNewest(ctx context.Context) error {
	listing, err := k.store.Within("").List(ctx, archive.FolderKeyring)
	if err != nil {
		return err
	}
	k.listing = listing
	ring, generation := k.ring.Load(), uint32(0)
	for _, object := range listing {
		generation = max(generation, generationOf(object.Name))
	}
	if generation < k.floor.Generation && ring == nil {
		return fmt.Errorf("%w, or damage: the bucket has lost its keyring, and this node cannot open its copy; "+
			"if the bucket was emptied on purpose, remove %s", archive.ErrKey, k.options.Copy)
	} else if generation == 0 {
		return nil
	}
	newest := slices.DeleteFunc(slices.Clone(listing), func(o bucket.Object) bool {
		return generationOf(o.Name) != generation
	})
	if generation < k.floor.Generation {
		return k.checkOlder(ctx, newest, generation)
	}
	if slices.Equal(newest, k.examined) && time.Now().Before(k.examine) && k.isInUse(ctx, newest[0].Name) {
		return nil
	}
	stored, err := k.readCopies(ctx, newest)
	switch {
	case err != nil:
	case stored == nil && (ring == nil || ring.Generation < generation):
		err = fmt.Errorf("all copies of %s are damaged or archived; a node that has read one writes them again",
			newest[0].Name)
	case stored != nil && (ring == nil || !bytes.Equal(stored, ring.stored)):
		err = k.adopt(stored, generation)
	}
	if k.examined = nil; err == nil {
		k.examined, k.examine = newest, time.Now().Add(examineInterval)
	}
	return err
}

// isInUse compares the checksum of a copy with that of the keyring in use. A listing does not show that one
// was replaced, since keyrings with as many keys and identities have the same size.
func (k *keeper) isInUse(ctx context.Context, name string) bool {
	sum := make([]byte, hex.EncodedLen(crc32.Size))
	return k.store.Within("").ReadAt(ctx, name, sum, 0) == nil && bytes.HasPrefix(k.ring.Load().stored, sum)
}

// checkOlder is for a bucket that is behind this node, which is going to replace its keyring. That must not
// lose an identity, as it would if others have gone on from an earlier keyring, or from none.
func (k *keeper) checkOlder(ctx context.Context, objects []bucket.Object, generation uint32) error {
	k.examined = nil
	stored, err := k.readCopies(ctx, objects)
	if h, _, _ := splitKeyring(stored); stored != nil && k.ring.Load().identities[h.Identity] == nil {
		return k.errForked(generation)
	}
	return err
}

// errForked does not advise to remove the local copy, which may be the last one with its identities.
func (k *keeper) errForked(generation uint32) error {
	return fmt.Errorf("generation %d does not continue the one that this node has seen; if the bucket was "+
		"replaced on purpose, move %s elsewhere and restart the node", generation, k.options.Copy)
}

// readCopies returns the first intact copy, or nil, and notes the others as damaged.
func (k *keeper) readCopies(ctx context.Context, objects []bucket.Object) (intact []byte, err error) {
	k.damaged = nil
	for _, object := range objects {
		stored, err := k.store.Within("").Read(ctx, object.Name, maxObjectBytes)
		if errors.Is(err, bucket.ErrMissing) {
			return nil, errBusy
		} else if err != nil && !errors.Is(err, bucket.ErrArchived) {
			return nil, err
		}
		if _, _, err := splitKeyring(stored); err != nil {
			k.damaged = append(k.damaged, object.Name)
		} else if intact == nil {
			intact = stored
		}
	}
	return intact, nil
}

func (k *keeper) adopt(stored []byte, generation uint32) error {
	ring, err := openKeyring(stored, k.keys)
	switch {
	case err != nil:
		return err
	case ring.Generation != generation:
		return fmt.Errorf("generation %d is stored under the name of %d", ring.Generation, generation)
	case k.floor.Identity != "" && ring.identities[k.floor.Identity] == nil:
		return k.errForked(generation)
	}
	k.floor = head{Generation: generation, Identity: ring.newest}
	k.ring.Store(ring)
	return nil
}
