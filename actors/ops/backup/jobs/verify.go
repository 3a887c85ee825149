package jobs

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// AllBytes is the budget of a verification that reads every object whole.
const AllBytes = math.MaxInt64

// ErrNotStored is in the error of a verification whose result other nodes cannot know.
var ErrNotStored = errors.New("the result of the verification cannot be stored")

// verifier is the state of one verification.
type verifier struct {
	*restore           // the current rehearsal
	before   *findings // when the verification began
	budget   int64     // the bytes that may still be read
	compares bool      // chunks are compared with their segments, which no budget would bound
	cursor   string    // the last object that the budget has paid for

	outcomes map[string]outcome // by the names of sources
	read     int64              // the bytes of the intact ones
	skipped  []error            // what is wrong with the backups that are newer than the rehearsed one
	isNewest bool
	// badSegments has the segments that are in the bucket, and cannot be read.
	badSegments []fault
}

// outcome is what a verification knows about an object.
type outcome int

const (
	unchecked outcome = iota
	readable          // Its last byte was read.
	intact            // All its checksums were compared.
	unusable
)

// Verify rehearses the restore of a backup, "" for the newest. It reads budget bytes of the objects that the
// restore would use, going on where the last verification has stopped, and compares all their checksums. Of
// the others it reads one byte, which finds those that are archived. Objects that were found damaged before
// are always read. Verify works whoever owns the bucket, and stores its findings if this cluster does.
func (n *Node) Verify(ctx context.Context, backup string, budget int64, progress Progress) (*Report, error) {
	r, err := n.newRestore(ctx, RestoreOptions{Backup: backup}, progress)
	if err != nil {
		return nil, err
	}
	before, err := n.Store.readFindings(ctx, r.ownership)
	if err != nil {
		return nil, err
	}
	v := &verifier{restore: r, before: before, budget: budget, cursor: before.Cursor}
	v.outcomes, v.compares = map[string]outcome{}, budget == AllBytes
	err = v.rehearse(ctx)
	lost := lostChunks(v.inventories)
	if err == nil && backup == "" && len(v.report.Problems) > 0 {
		// Pruning and retention remove objects during a long verification. What is wrong counts only if the
		// backup that is the newest by now needs it too.
		if v.restore, err = n.newRestore(ctx, r.opts, progress); err == nil {
			err = v.rehearse(ctx)
		}
	}
	if isUnreadable(err) && r.ownsBucket() { // New findings make all nodes read the newest backup again.
		err = errors.Join(err, n.Store.updateFindings(ctx, func(*findings) {}))
	}
	if err == nil && v.ownsBucket() {
		err = v.record(ctx, append(lostChunks(v.inventories), lost...))
	}
	if err != nil {
		return nil, err
	}
	for _, problem := range v.skipped {
		v.report.Problems = append(v.report.Problems, problem.Error())
	}
	return v.report, nil
}

func (r *restore) ownsBucket() bool {
	return r.ownership.Settled && r.ownership.Cluster == r.Env.Image().ClusterID()
}

// rehearse plans the restore, and checks the objects that have not passed yet.
func (v *verifier) rehearse(ctx context.Context) (err error) {
	v.report.State = Verified
	p := v.newPlanner(v.Env.Image())
	p.image = image.New() // the topics of this cluster do not decide which ones a new cluster would get
	if v.skipped, err = v.choose(ctx, v.opts.Backup, p); err != nil {
		return err
	}
	if v.report.Backup == nil && v.opts.Backup != None {
		return fmt.Errorf("%s has no backup", v.Store)
	}
	v.isNewest = v.report.Backup != nil && !p.older
	if err := v.planSchemas(ctx, p); err != nil {
		return err
	}
	if err := v.planTopics(ctx, p); err != nil {
		return err
	}
	takeInventory := func(ctx context.Context) error { return v.takeInventory(ctx, v.inventories) }
	if err := inOrder(ctx, v.skipExpired, takeInventory, v.compareChunks, v.addSchemas,
		v.planOffsetGaps, v.checkSources); err != nil {
		return err
	}
	v.summarize(nil)
	if v.report.ReadBytes = v.read; v.opts.Backup == "" || v.opts.Backup == None || len(v.report.Problems) == 0 {
		return nil
	}
	if _, err := v.Store.read(ctx, p.object); err != nil {
		return fmt.Errorf("newer backups may have replaced this one while it was verified: %w", err)
	}
	return nil
}

// skipExpired stops expecting the segments that this cluster has deleted on purpose since the backup, and
// those that it never had: a restored partition has a gap where records were deleted before their upload.
func (r *restore) skipExpired(ctx context.Context) error {
	i, live := r.Env.Image(), map[*inventory]*extent{}
	var extents []*extent
	for _, v := range r.inventories {
		topic := i.TopicByID(image.TopicID(v.topic.ID))
		if v.topic.Tiered && topic != nil && int(v.index) < len(topic.Partitions) {
			live[v] = &extent{topic: topic, index: v.index}
			extents = append(extents, live[v])
		}
	}
	_, err := r.askLeaders(ctx, extents, queryTimeout, r.measureAt, func(int) {})
	if err == nil {
		_, err = r.askLeaders(ctx, extents, queryTimeout, r.describeAt, func(int) {})
	}
	for v, e := range live {
		if v.expired = e.start; e.log != nil && e.log.Uploads != nil {
			since := Range{Start: max(e.log.Start, uploadedEnd(v.was)), End: e.log.Untiered}
			v.gaps = without(union([]Range{since}), e.log.Uploads.Ranges)
		}
	}
	return err
}

// check is the read of one source.
type check struct {
	of     *inventory
	source *chunks.Source
	whole  bool
	err    error
}

// planChecks returns the checks that are left to do. The budget goes to the objects after the cursor, in the
// order of their names, so successive verifications read all objects in turn.
func (v *verifier) planChecks() (checks []check) {
	for _, partition := range v.inventories {
		for i := range partition.sources {
			if known := v.outcomes[partition.sources[i].Name]; known == unchecked || known == unusable {
				checks = append(checks, check{of: partition, source: &partition.sources[i]})
			}
		}
	}
	slices.SortFunc(checks, func(a, b check) int { return strings.Compare(a.source.Name, b.source.Name) })
	first := max(0, slices.IndexFunc(checks, func(c check) bool { return c.source.Name > v.cursor }))
	checks = slices.Concat(checks[first:], checks[:first])
	for i := range checks {
		switch name := checks[i].source.Name; {
		case v.outcomes[name] == unusable || v.before.Chunks.has(name) || v.before.Segments.has(name):
			checks[i].whole = true
		case v.budget > 0:
			checks[i].whole, v.cursor = true, name
			v.budget -= checks[i].source.Bytes
		}
	}
	return checks
}

// checkSources reads the objects of the inventories, and notes those that cannot be used.
func (v *verifier) checkSources(ctx context.Context) error {
	checks := v.planChecks()
	done := v.progress.counter("reading objects with records", len(checks))
	if err := eachOf(ctx, len(checks), maxParallelReads, func(ctx context.Context, i int) error {
		defer done()
		c := &checks[i]
		if c.err = c.run(ctx, v.Store.prefix.Bucket()); errors.Is(c.err, chunks.ErrUnusable) {
			return nil
		}
		return c.err
	}); err != nil {
		return err
	}
	v.badSegments = nil
	for _, c := range checks {
		switch name := c.source.Name; {
		case c.err != nil:
			v.outcomes[name] = unusable
			if c.of.markLost(c.source, c.err.Error()); c.source.Chunk == nil && !errors.Is(c.err, bucket.ErrMissing) {
				v.badSegments = append(v.badSegments, fault{name, c.of.problems[len(c.of.problems)-1]})
			}
		case c.whole:
			v.outcomes[name] = intact
			v.read += c.source.Bytes
		default:
			v.outcomes[name] = readable
		}
	}
	return nil
}

// run returns chunks.ErrUnusable, or an error of the bucket.
func (c *check) run(ctx context.Context, b bucket.Bucket) error {
	if c.whole {
		return c.source.Read(ctx, b, 0, func([]batch.Batch) error { return nil })
	}
	object := c.source.Name
	if c.source.Chunk == nil {
		object += archive.SuffixLog
	}
	err := b.ReadAt(ctx, object, make([]byte, 1), max(0, c.source.Bytes-1))
	gone := errors.Is(err, bucket.ErrMissing) || errors.Is(err, bucket.ErrShort)
	if gone || errors.Is(err, bucket.ErrArchived) || errors.Is(err, partitionlog.ErrChanged) {
		return fmt.Errorf("%s %w: %w", c.source.Name, chunks.ErrUnusable, err)
	}
	return err
}
