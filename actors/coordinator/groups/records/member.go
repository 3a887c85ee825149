package records

import "bytes"

// Member is the metadata that a member of a consumer group has sent.
type Member struct {
	InstanceID, RackID *string
	ClientID           string
	ClientHost         string
	Names              []string // subscribed topic names, sorted
	Regex              *string  // subscribed regular expression, if any
	RebalanceMillis    int32
	Assignor           *string
	Classic            *ClassicMember // nil for a member that uses the KIP-848 protocol
}

// ClassicMember is the additional metadata of a member that speaks the classic protocol.
type ClassicMember struct {
	SessionMillis int32
	Protocols     []ClassicProtocol
}

// ClassicProtocol is an assignment protocol that a classic member supports, with its subscription metadata.
type ClassicProtocol struct {
	Name     string
	Metadata []byte
}

// classicTag is the number of the tagged field that holds the ClassicMember.
const classicTag = 0

// MemberValue encodes the record value of MemberKind.
func MemberValue(m *Member) []byte {
	w := begin()
	w.maybeText(m.InstanceID)
	w.maybeText(m.RackID)
	w.text(m.ClientID)
	w.text(m.ClientHost)
	w.texts(m.Names)
	w.maybeText(m.Regex)
	w.int32(m.RebalanceMillis)
	w.maybeText(m.Assignor)
	if m.Classic == nil {
		return w.end()
	}
	payload := m.Classic.encode()
	w.count(1)
	w.tag(classicTag, payload)
	return w.data
}

// encode returns c as a nullable struct, which starts with a presence byte.
func (c *ClassicMember) encode() []byte {
	w := &writer{}
	w.int8(1)
	w.int32(c.SessionMillis)
	w.list(len(c.Protocols))
	for i := range c.Protocols {
		w.text(c.Protocols[i].Name)
		w.list(len(c.Protocols[i].Metadata))
		w.data = append(w.data, c.Protocols[i].Metadata...)
		w.noTags()
	}
	return w.end()
}

// ReadMember decodes a value that MemberValue has encoded.
func ReadMember(data []byte) (Member, error) {
	r := open(data)
	m := Member{InstanceID: r.maybeText(), RackID: r.maybeText(), ClientID: r.text(), ClientHost: r.text()}
	m.Names, m.Regex, m.RebalanceMillis = r.texts(), r.maybeText(), r.int32()
	m.Assignor = r.maybeText()
	r.tags(func(tag int, payload []byte) {
		if tag == classicTag {
			m.Classic = readClassic(r, payload)
		}
	})
	return m, r.err()
}

// readClassic decodes the payload of classicTag. A decoding error also fails the enclosing reader.
func readClassic(whole *reader, payload []byte) *ClassicMember {
	r := newReader(payload)
	if r.int8() < 0 {
		return nil
	}
	c := &ClassicMember{SessionMillis: r.int32()}
	for range r.list() {
		p := ClassicProtocol{Name: r.text(), Metadata: bytes.Clone(r.bytes())}
		r.tags(nil)
		c.Protocols = append(c.Protocols, p)
	}
	r.tags(nil)
	whole.FailIf(r.Failed())
	return c
}

// Maybe returns a pointer to text, or nil if text is empty.
func Maybe(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

// OrEmpty returns *text, or "" if text is nil.
func OrEmpty(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}
