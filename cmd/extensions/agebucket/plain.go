package agebucket

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"path"
	"slices"
	"sort"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
)

// plainList has the objects from before the encryption, as sorted entries: the hash of the name, the size,
// and the hash of the content. Records have no hash of the content, since the whole bucket would have to be
// read for it. That of a chunk is in its backup.
type plainList []byte

const (
	hashBytes  = 16
	entryBytes = hashBytes + 8 + hashBytes
)

type plainEntry []byte

func hashOf(data []byte) []byte {
	sum := sha256.Sum256(data)
	return sum[:hashBytes]
}

func isHashed(name string) bool {
	return !slices.Contains([]string{archive.SuffixLog, archive.SuffixIndex, ".part"}, path.Ext(name))
}

// find returns nil if the object was never plain.
func (l plainList) find(name string) plainEntry {
	hash := hashOf([]byte(name))
	at, found := sort.Find(len(l)/entryBytes, func(i int) int {
		return bytes.Compare(hash, l[i*entryBytes:][:hashBytes])
	})
	if !found {
		return nil
	}
	return plainEntry(l[at*entryBytes:][:entryBytes])
}

// hasSize reports whether an object may still be the plain one. Its name may have been used again.
func (e plainEntry) hasSize(size int64) bool {
	return e != nil && int64(binary.BigEndian.Uint64(e[hashBytes:])) == size
}

func (e plainEntry) matches(name string, data []byte) bool {
	return e.hasSize(int64(len(data))) && (!isHashed(name) || bytes.Equal(e[hashBytes+8:], hashOf(data)))
}

// listPlain takes stock of a prefix to which nobody writes.
func listPlain(ctx context.Context, store bucket.Bucket) (plainList, error) {
	objects, err := store.List(ctx, "")
	if err != nil {
		return nil, err
	}
	var entries [][]byte
	for _, object := range objects {
		if archive.StaysPlain(object.Name) {
			continue
		}
		var data []byte
		if isHashed(object.Name) && object.Bytes <= maxObjectBytes {
			if data, err = store.Read(ctx, object.Name, maxObjectBytes); errors.Is(err, bucket.ErrMissing) {
				continue
			} else if err != nil {
				return nil, err
			}
			object.Bytes = int64(len(data))
		}
		if bytes.HasPrefix(data, []byte(agePrefix)) {
			return nil, fmt.Errorf("%s is encrypted already, so the keyring is lost", object.Name)
		}
		entry := binary.BigEndian.AppendUint64(slices.Clip(hashOf([]byte(object.Name))), uint64(object.Bytes))
		entries = append(entries, append(entry, hashOf(data)...))
	}
	slices.SortFunc(entries, bytes.Compare)
	return bytes.Join(entries, nil), nil
}
