package archive

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/storage/bucket"
)

// The owner of a prefix writes a small object with a new name every HeartbeatInterval. Another cluster can
// thus tell a running owner from a lost one by listings alone. The age of the newest backup would not do: it
// is the same one minute after a loss as in the middle of a backup interval.
const (
	// HeartbeatInterval is how often the owner calls WriteHeartbeat.
	HeartbeatInterval = 10 * time.Second
	// silence is how long an owner has to write no heartbeat to count as stopped.
	silence = 5 * HeartbeatInterval / 2
	// maxClockSkew is the age from which on a heartbeat is not watched. S3 refuses a larger skew too.
	maxClockSkew = 15 * time.Minute
)

// sighting says since when this process has seen no other heartbeats of an owner than these.
type sighting struct {
	folder string
	names  []bucket.Object
	since  time.Time
}

func (o Ownership) heartbeats() string { return fmt.Sprintf("%s/nodes/owner-%d", o.Root, o.Owner) }

// newestHeartbeat returns the time in the last name of a listing, and the zero time if there is none.
func newestHeartbeat(objects []bucket.Object) (newest time.Time, others []bucket.Object) {
	for _, object := range objects {
		if millis, err := strconv.ParseInt(path.Base(object.Name), 10, 64); err == nil {
			newest, others = time.UnixMilli(millis), append(others, object)
		}
	}
	return newest, others[:max(0, len(others)-1)]
}

// WriteHeartbeat shows that this cluster runs, unless it has just done so. ownership must come from Confirm.
// It removes before it writes, so a bucket that forbids removals does not fill up.
func (p *Prefix) WriteHeartbeat(ctx context.Context, ownership Ownership) error {
	objects, err := p.bucket.List(ctx, ownership.heartbeats())
	newest, others := newestHeartbeat(objects)
	if err != nil || time.Since(newest).Abs() < HeartbeatInterval/2 {
		return err
	}
	for _, object := range others {
		if err := p.bucket.Remove(ctx, object.Name); err != nil {
			return err
		}
	}
	name := fmt.Sprintf("%s/%015d", ownership.heartbeats(), time.Now().UnixMilli())
	return putIfAbsent(ctx, p.bucket, name, ownership.Cluster+"\n")
}

// WatchOwner reports whether the owner writes heartbeats now, and else the time of its last one, which is
// zero if it has written none. It writes nothing, and takes up to 25 s.
func (p *Prefix) WatchOwner(ctx context.Context, ownership Ownership) (runs bool, last time.Time, err error) {
	folder, watching := ownership.heartbeats(), false
	for seen := p.sighting.Load(); ; watching = true {
		began := time.Now()
		objects, err := p.bucket.List(ctx, folder)
		if err != nil {
			return false, last, err
		}
		if seen == nil || seen.folder != folder || !slices.Equal(seen.names, objects) {
			if watching {
				return true, last, nil
			}
			seen = &sighting{folder, objects, time.Now()}
			p.sighting.Store(seen)
		}
		last, _ = newestHeartbeat(objects)
		if began.Sub(seen.since) >= silence || !last.IsZero() && time.Since(last) > maxClockSkew {
			return false, last, nil
		}
		if err := backoff.Sleep(ctx, time.Second); err != nil {
			return false, last, err
		}
	}
}
