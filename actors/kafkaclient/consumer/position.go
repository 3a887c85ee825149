package consumer

import (
	"encoding/base64"
	"strconv"
	"strings"
)

const (
	noOffset = -1
	noEpoch  = -1
	// originPrefix begins the metadata of the offsets that a member commits.
	originPrefix = "chronik/1 "
)

// position is a place in the log of a partition: the next offset, and the leader epoch of the record before
// it. A leader whose log does not have that epoch up to that offset has lost records (KIP-320).
type position struct {
	offset int64
	epoch  int32
}

var noPosition = position{noOffset, noEpoch}

// origin names the topic that a committed offset belongs to. It is stored in the offset's metadata, because
// transactions commit offsets by topic name, and so do all commits before Kafka 4.2:
//
//  1. A child has a batch that ends at offset 100.
//  2. The topic is deleted with its offsets, and created again.
//  3. The child responds, and the coordinator stores 100 for the new topic.
type origin struct {
	cluster string
	topic   [16]byte
}

// metadata returns "chronik/1 OFFSET TOPIC-ID CLUSTER-ID".
func (o origin) metadata(offset int64) *string {
	return new(originPrefix + strconv.FormatInt(offset, 10) + " " + o.topicText() + " " + o.cluster)
}

func (o origin) topicText() string { return base64.RawURLEncoding.EncodeToString(o.topic[:]) }

// resume returns where to continue after a commit, and whether that was for an earlier topic of this name.
//
// Only a member's own commit has a leader epoch that can be trusted. Tools change offsets and keep the other
// fields, leave the epoch at 0, or copy commits to another cluster, where topics have other ids.
func (o origin) resume(offset int64, epoch int32, metadata *string) (from position, recreated bool) {
	if offset < 0 {
		return noPosition, false
	}
	var fields []string
	if metadata != nil {
		if rest, found := strings.CutPrefix(*metadata, originPrefix); found {
			fields = strings.SplitN(rest, " ", 3)
		}
	}
	switch {
	case len(fields) != 3 || fields[0] != strconv.FormatInt(offset, 10) || fields[2] != o.cluster:
		return position{offset, noEpoch}, false
	case fields[1] != o.topicText():
		return noPosition, true
	}
	return position{offset, max(epoch, noEpoch)}, false
}
