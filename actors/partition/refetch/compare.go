package refetch

import (
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/digest"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
)

// Invariant: an offset has the same record on all replicas. No checksum can show that it is broken: a replica
// that an older version has salvaged has a valid filler where the others have records.
//
// So after the scrub of a log, its digest is sent to the other replicas, which answer with theirs. Each
// replica decides only about itself (digest.Compare). One that gets a digest unlike its own begins a
// comparison too. While a difference lasts, the comparison is repeated, and replicas without a digest make
// one.

// compareEvery is the time between the comparisons of a replica that differs.
const compareEvery = 5 * time.Second

// maxUnanswered is how often a comparison is repeated that no other replica has answered. After a start the
// scrub may end before the links are up, and a known difference would be forgotten until the next scrub.
const maxUnanswered = 24

// repeated is the Bytes of a request whose sender has found a difference.
const repeated = 1

// listComparisons makes the comparisons of a shard due.
func (a *actor) listComparisons(c *kit.Context, on *shard.Shard) {
	s := &a.surveys
	for _, group := range on.Shared.Uncompared() {
		s.due = append(s.due, func(c *kit.Context) { a.compare(c, localReplica{on, group}, 0) })
	}
	for _, d := range on.Shared.Doubts() {
		if local := (localReplica{on, d.Group}); !d.IsGivenUp && s.repeats[local].IsZero() {
			s.repeats[local] = c.Now()
		}
	}
	byGroup := func(a, b localReplica) int { return int(a.group - b.group) }
	for _, local := range slices.SortedFunc(maps.Keys(s.repeats), byGroup) {
		if wait := s.repeats[local].Sub(c.Now()); local.shard == on && (wait <= 0 || wait > compareEvery) {
			delete(s.repeats, local)
			s.due = append(s.due, func(c *kit.Context) { a.compare(c, local, repeated) })
		}
	}
}

func (a *actor) compare(c *kit.Context, local localReplica, kind int32) {
	shared := local.shard.Shared
	own, origin := shared.Digest(local.group)
	unanswered := a.surveys.unanswered[local]
	if delete(a.surveys.unanswered, local); own == nil {
		return
	}
	r := request{versionDigest, origin.TopicID, origin.Partition, protocol.Offset(local.group), kind}
	a.ask(c, r, encodeDigest(*own), func(c *kit.Context, answers []answer) {
		difference := a.findDifference(local, own, answers)
		if difference != nil && differenceOf(local) == nil {
			c.Log().Error().Str("topic", origin.Topic).Int32("partition", origin.Partition).
				Int64("first_offset", int64(difference.Base)).Int64("last_offset", int64(difference.Next-1)).
				Msg("replicas have different records")
		}
		hasAnswered := func(answered answer) bool { return answered.err == nil }
		again := len(answers) > 0 && !slices.ContainsFunc(answers, hasAnswered) && unanswered < maxUnanswered
		if again {
			a.surveys.unanswered[local] = unanswered + 1
		}
		if c.Guard(func() { shared.Compared(local.group, own, difference) }); difference != nil || again {
			a.surveys.repeats[local] = c.Now().Add(compareEvery)
			a.onFound(c)
		}
	})
}

// dispute is what the comparisons of a replica have found, as long as it differs.
type dispute struct {
	nodes  []int32        // whose digests have differed
	copies int            // that were begun
	copied *digest.Digest // for which the last one was begun
}

// maxCopies ends the repairs that do not help, because their source is not the replica that is right.
const maxCopies = 3

// findDifference returns nil if a replica agrees with all that have answered, and with all that had differed.
func (a *actor) findDifference(local localReplica, own *digest.Digest, answers []answer) *digest.Difference {
	var others []digest.Digest
	before, known := a.surveys.disputes[local], differenceOf(local)
	now, isUnanswered := dispute{copies: before.copies, copied: before.copied}, false
	for _, answered := range answers {
		other := decodeDigest(answered.body)
		_, differs := digest.Compare(*own, []digest.Digest{other}, 2)
		if other != nil {
			others = append(others, other)
		} else if known != nil && slices.Contains(before.nodes, answered.node) {
			differs, isUnanswered = true, true
		}
		if differs {
			now.nodes = append(now.nodes, answered.node)
		}
	}
	difference, differs := digest.Compare(*own, others, len(answers)+1)
	switch {
	case !differs && !isUnanswered:
		delete(a.surveys.disputes, local)
		return nil
	case !differs:
		difference = digest.Difference{Base: known.Base, Next: known.Next}
	case difference.IsWrong && now.copied != own:
		now.copies, now.copied = now.copies+1, own
	}
	difference.IsWrong = difference.IsWrong && now.copies <= maxCopies
	a.surveys.disputes[local] = now
	return &difference
}

func differenceOf(local localReplica) *partitionlog.Doubt {
	for _, d := range local.shard.Shared.Doubts() {
		if d.Group == local.group && !d.IsGivenUp {
			return d
		}
	}
	return nil
}

// serveDigest takes the digest of another replica, and returns that of this one, or nothing.
func (a *actor) serveDigest(c *kit.Context, r request, other []byte) ([]byte, error) {
	replica := a.options.Table.LookupID(r.Topic, r.Partition)
	// A node that has yet to learn of a recovery has the former Raft group, with the records that were skipped.
	if replica == nil || replica.View() == nil || protocol.Offset(replica.Group) != r.Offset {
		return nil, errNotOpen
	}
	local := localReplica{replica.Shard(), replica.Group}
	own, _ := local.shard.Shared.Digest(local.group)
	if own == nil {
		if r.Bytes == repeated {
			c.Guard(func() { local.shard.Shared.WantDigest(local.group) })
		}
		return nil, nil
	}
	_, differs := digest.Compare(*own, []digest.Digest{decodeDigest(other)}, 2)
	if differs && differenceOf(local) == nil || r.Bytes != repeated && differenceOf(local) != nil {
		a.surveys.repeats[local] = c.Now()
		a.onFound(c)
	}
	return encodeDigest(*own), nil
}

// encodeDigest begins with the number of ranges, so that an empty digest differs from none.
func encodeDigest(d digest.Digest) []byte {
	body, _ := binary.Append([]byte{byte(len(d))}, binary.BigEndian, d) // All fields have a fixed size.
	return body
}

// decodeDigest returns nil for anything but a digest.
func decodeDigest(body []byte) digest.Digest {
	if len(body) == 0 {
		return nil
	}
	d := make(digest.Digest, body[0])
	if _, err := binary.Decode(body[1:], binary.BigEndian, d); err != nil {
		return nil
	}
	return d
}
