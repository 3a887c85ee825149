package restore

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	objectstore "github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

const (
	mountPoint = "/bucket"
	// These folders of a bucket have the manifests of backups, and the chunks with their records.
	manifestFolder = "/backups/"
	chunkFolder    = "/records/"
)

// errInjected is what a failing bucket returns. A command that fails because of it has to quote it.
var errInjected = fmt.Errorf("injected fault: %w", syscall.EIO)

func isInjected(err error) bool {
	return err != nil && (strings.Contains(err.Error(), errInjected.Error()) ||
		strings.Contains(err.Error(), "does not come from the storage service"))
}

// fault says which operations of a bucket fail. The zero value lets all succeed.
type fault struct {
	folder  string     // Only paths with this text fail.
	kind    vfs.OpKind // Only operations of this kind fail, unless it is empty.
	after   int        // So many matching operations succeed first.
	percent int        // Each later one fails with this probability.
	bare    int        // Unless it is 0, a proxy answers requests with this status alone, and no operation fails.
}

// bucket is a folder in memory that all nodes of successive clusters mount.
type bucket struct {
	files   vfs.FS
	service *service // Unless it is nil, the nodes of a history reach the folder through this S3 service.

	mu       sync.Mutex
	random   *rand.Rand
	fault    fault
	injected int
	observe  func(vfs.Op) // It sees every operation, unless it is nil.
}

func newBucket(seed uint64) *bucket {
	return &bucket{files: vfs.NewMem(), random: rand.New(rand.NewPCG(seed, 1))}
}

// newDisk returns an empty disk on which the bucket is mounted.
func (b *bucket) newDisk() vfs.FS {
	return vfs.Mount(vfs.NewMem(), mountPoint, vfs.NewFaulty(b.files, b.inject))
}

func (b *bucket) inject(op vfs.Op) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.observe != nil {
		b.observe(op)
	}
	if *showLogs && (op.Kind == vfs.OpRename || op.Kind == vfs.OpRemove) {
		fmt.Println("  ", time.Now().UTC().Format(clockLayout), op.Kind, op.Name)
	}
	if b.fault.bare != 0 || !b.hits(op) {
		return nil
	}
	if op.Kind == vfs.OpWrite {
		return &vfs.ShortWrite{Bytes: op.Length / 2, Err: errInjected}
	}
	return errInjected
}

// hits reports whether the fault meets an operation, and counts that. The caller holds the mutex.
func (b *bucket) hits(op vfs.Op) bool {
	f := &b.fault
	if f.percent == 0 || !strings.Contains(op.Name, f.folder) || f.kind != "" && f.kind != op.Kind {
		return false
	}
	if f.after--; f.after >= 0 || b.random.IntN(100) >= f.percent {
		return false
	}
	b.injected++
	return true
}

// setFault replaces the fault, and returns how many operations the former one has failed.
func (b *bucket) setFault(f fault) (injected int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	injected, b.injected, b.fault = b.injected, 0, f
	return injected
}

func (b *bucket) setObserver(observe func(vfs.Op)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.observe = observe
}

// objects returns the sorted paths of the complete objects in a folder.
func (b *bucket) objects(folder string) []string {
	return slices.DeleteFunc(b.walk("/"), func(name string) bool {
		return !strings.Contains(name, folder) || strings.HasSuffix(name, ".part")
	})
}

func (b *bucket) walk(name string) (files []string) {
	if info, err := b.files.Stat(name); err == nil && !info.IsDir {
		return []string{name}
	}
	entries, err := b.files.List(name)
	if !vfs.IsNotExist(err) { // A node may remove a folder at any time.
		must(err)
	}
	for _, entry := range entries {
		files = append(files, b.walk(path.Join(name, entry))...)
	}
	return files
}

// view returns the objects as nodes see them.
func (b *bucket) view() objectstore.Bucket {
	raw, err := objectstore.Open(objectstore.Options{URL: "/", FS: b.files})
	must(err)
	return encrypted.View(raw)
}

// chunksOf returns the chunks that a backup refers to.
func (b *bucket) chunksOf(backup string) map[manifest.ChunkID]bool {
	data, err := b.view().Read(context.Background(), b.objects(manifestFolder + backup)[0][1:], manifest.MaxBytes)
	must(err)
	m, err := manifest.Decode(data)
	must(err)
	ids := map[manifest.ChunkID]bool{}
	for _, topic := range m.Topics {
		for _, p := range topic.Partitions {
			for i := 0; p.Records != nil && i < len(p.Records.Chunks); i++ {
				ids[p.Records.Chunks[i].ChunkID] = true
			}
		}
	}
	return ids
}

// damage changes a byte of an object, truncates it or removes it, depending on a random number.
func (b *bucket) damage(name string, number int) (repair func()) {
	intact, err := vfs.ReadFile(b.files, name, 1<<30)
	must(err)
	switch at := number / 3 % len(intact); number % 3 {
	case 0:
		changed := slices.Clone(intact)
		changed[at]++
		must(vfs.WriteFileSync(b.files, name, changed))
	case 1:
		must(vfs.WriteFileSync(b.files, name, intact[:at]))
	default:
		must(b.files.Remove(name))
	}
	return func() { must(b.files.MkdirAll(path.Dir(name)), vfs.WriteFileSync(b.files, name, intact)) }
}
