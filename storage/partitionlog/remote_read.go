package partitionlog

import (
	"errors"

	"github.com/chronik-go/chronik/protocol/batch"
)

// errNoBucket is the error of a read of remote records on a node that has no PartCache.
var errNoBucket = errors.New("the records are in a bucket, and this node has no remote.url")

// retryIfEvicted turns the error of a part that was evicted from the cache meanwhile into a *NotCachedError,
// so that the reader retries.
func retryIfEvicted(err error) error {
	if err == errReplaced {
		return &NotCachedError{}
	}
	return err
}

// remoteReader finds the parts of a view's remote segments.
type remoteReader struct {
	table  *RemoteTable
	origin Origin
	cache  *PartCache
	cold   []RemoteSegment
}

func (v *View) remoteReader() remoteReader {
	f := v.segments[0].files
	return remoteReader{table: v.remote, origin: f.origin, cache: f.cache, cold: v.coldSegments()}
}

// index returns the index of a segment.
func (r *remoteReader) index(segment int, prefetch bool) (*remoteIndex, error) {
	if r.cache == nil {
		return nil, errNoBucket
	}
	e, err := r.cache.get(&RemoteFetch{key: partKey{r.origin, r.cold[segment].RemoteID, indexPart}}, prefetch, 0)
	return e.index, err
}

// part returns the cache entry of part i. For a new entry, ahead is the number of parts to read ahead of it.
func (r *remoteReader) part(x *remoteIndex, i int, prefetch bool, ahead int) (cacheEntry, error) {
	p := x.parts[i]
	return r.cache.get(&RemoteFetch{
		Position: p.position, Bytes: p.bytes, key: partKey{r.origin, x.segment.RemoteID, i}, part: p,
		aborted: x.aborted, adopted: p.end <= r.table.adoptedEnd, start: r.table.Start,
	}, prefetch, ahead)
}

// readAhead prefetches count parts after part i. The count doubles with each part that a reader reaches, so a
// single read costs little.
func (r *remoteReader) readAhead(segment int, x *remoteIndex, i, count int) {
	if count > 1 {
		r.indexesAhead(segment, 2*count-(len(x.parts)-i-1))
	}
	for range count {
		if i++; i == len(x.parts) {
			if segment++; segment == len(r.cold) {
				return
			}
			if x, _ = r.index(segment, true); x == nil { // the reader gets the error when it arrives there
				return
			}
			i = 0
		}
		_, _ = r.part(x, i, true, min(2*count, maxReadAhead)) // errors are left to the reader, as above
	}
}

// indexesAhead prefetches the indexes of the following segments, enough to cover the given number of parts.
// Fetching them one at a time would cost a reader of small segments a round trip for each.
func (r *remoteReader) indexesAhead(segment, parts int) {
	for segment++; segment < len(r.cold) && parts > 0; segment++ {
		_, _ = r.index(segment, true) // the reader gets the error when it arrives there
		parts -= 1 + int(r.cold[segment].Bytes/partBytes)
	}
}

// readCold implements Read for an offset that is only in the bucket. It gets the segment's index and then the
// part from the PartCache; a miss starts a remote fetch and returns a *NotCachedError. If a restore has left
// a gap at the offset, it continues with the next segment.
func (v *View) readCold(q query) (Region, error) {
	r := v.remoteReader()
	segment := r.table.reaching(q.from)
	if segment >= len(r.cold) {
		q.from = v.start
		return v.readAnywhere(q)
	}
	x, err := r.index(segment, false)
	if err != nil {
		return Region{}, err
	}
	i := x.reaching(q.from)
	e, err := r.part(x, i, false, 1)
	if q.maxBytes > 0 {
		r.readAhead(segment, x, i, e.ahead)
	}
	if err != nil {
		return Region{}, err
	}
	view := &e.part.view
	q.from, q.to = max(q.from, view.start), max(q.to, q.from, view.start)
	region, err := view.read(q)
	if region.Position+region.Length == view.sealed {
		r.cache.finished(e.part)
	}
	return region, retryIfEvicted(err)
}

// searchCold calls search, until it is done, for the remote-only parts whose largest timestamp satisfies
// worth, oldest first.
func (v *View) searchCold(worth func(maxTimestamp int64) bool, search func(*View) (done bool, err error),
) error {
	r := v.remoteReader()
	for segment := range r.cold {
		if !worth(r.cold[segment].MaxTimestamp) {
			continue
		}
		x, err := r.index(segment, false)
		if err != nil {
			return err
		}
		for i := x.reaching(r.table.Start); i < len(x.parts); i++ {
			if !worth(x.parts[i].maxTimestamp) {
				continue
			}
			e, err := r.part(x, i, false, 1)
			if err != nil {
				return err
			}
			done, err := search(e.part.from(r.table.Start))
			r.cache.finished(e.part)
			if done || err != nil {
				return retryIfEvicted(err)
			}
		}
	}
	return nil
}

// coldByTimestamp is ByTimestamp among the records that are in the bucket alone.
func (v *View) coldByTimestamp(ms int64) (at recordAt, found bool, err error) {
	err = v.searchCold(func(maxTimestamp int64) bool { return maxTimestamp >= ms },
		func(part *View) (done bool, err error) {
			at, found, err = part.byTimestamp(ms)
			return found, err
		})
	return at, found, err
}

// coldMaxTimestamp returns the first of the records in the bucket alone that has their largest timestamp, if
// that is at least some other. It reads the part that claims the largest one. Only if that record is deleted,
// or its batch has lied, it goes on with the next largest.
func (v *View) coldMaxTimestamp(least int64) (best recordAt, found bool, err error) {
	best.timestamp = max(least, 0) - 1
	for below := int64(1<<63 - 1); ; {
		wanted, err := v.largestCold(best.timestamp, below)
		if err != nil || wanted <= best.timestamp {
			return best, found, err
		}
		err = v.searchCold(func(maxTimestamp int64) bool { return maxTimestamp >= wanted },
			func(part *View) (bool, error) {
				at, err := part.maxTimestamp()
				if at.timestamp > best.timestamp {
					best, found = at, true
				}
				return best.timestamp >= wanted, err
			})
		if err != nil || best.timestamp >= wanted {
			return best, found, err
		}
		below = wanted - 1
	}
}

// largestCold returns the largest timestamp that a part in the bucket claims within (above, upTo], or none.
func (v *View) largestCold(above, upTo int64) (int64, error) {
	r, largest := v.remoteReader(), int64(batch.NoTimestamp)
	for segment, s := range r.cold {
		if s.MaxTimestamp <= above {
			continue
		}
		if s.MaxTimestamp <= upTo {
			largest = max(largest, s.MaxTimestamp)
			continue
		}
		x, err := r.index(segment, false)
		if err != nil {
			return 0, err
		}
		for _, p := range x.parts {
			if p.maxTimestamp <= upTo {
				largest = max(largest, p.maxTimestamp)
			}
		}
	}
	return largest, nil
}
