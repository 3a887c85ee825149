package image

import "bytes"

// guardMark ends the id of an ImportTopic that was created when all brokers guarded the system topics. The
// mark is in the id because that is all that a client with rights on the topic could never choose.
const guardMark = "guard1"

// WithGuardMark returns id with the mark of a topic that has been guarded since its creation.
func WithGuardMark(id TopicID) TopicID {
	copy(id[len(id)-len(guardMark):], guardMark)
	return id
}

// HasGuardMark reports whether id is a result of WithGuardMark.
func HasGuardMark(id TopicID) bool { return bytes.HasSuffix(id[:], []byte(guardMark)) }
