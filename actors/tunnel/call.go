package console

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// Kinds of calls, see the package comment.
const (
	kafkaCall  = 1
	endNotice  = 2
	searchCall = 3
)

// A call has the newer version only if the person has groups. A node that knows no groups then refuses the
// call, and does not act without the DENY rules for those groups.
const (
	versionWithoutGroups = 1
	callVersion          = 2
)

// call is a message that one node sends to another on behalf of a console user.
type call struct {
	kind   byte
	number uint64 // of the connection
	who    Person
	body   []byte
}

func (c *call) encode() []byte {
	b := make([]byte, 0, 32+len(c.who.Principal)+len(c.who.Address)+len(c.body))
	b = binary.BigEndian.AppendUint64(append(b, versionWithoutGroups, c.kind), c.number)
	b = appendText(appendText(b, c.who.Principal), c.who.Address)
	if c.who.Groups != (acl.Groups{}) {
		b[0] = callVersion
		for name := range c.who.Groups.All() {
			b = appendText(b, name)
		}
		b = appendText(b, "")
	}
	return append(b, c.body...)
}

func appendText(b []byte, text string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

var errShortCall = errors.New("the call of a console is incomplete")

// parseCall reads what encode has written. The body stays a part of the bytes.
func parseCall(b []byte) (call, error) {
	const head = 10
	switch {
	case len(b) < head:
		return call{}, errShortCall
	case b[0] != callVersion && b[0] != versionWithoutGroups:
		return call{}, fmt.Errorf("the call of a console has version %d, and this node knows %d", b[0], callVersion)
	case b[1] < kafkaCall || b[1] > searchCall:
		return call{}, fmt.Errorf("the call of a console has the unknown kind %d", b[1])
	}
	c := call{kind: b[1], number: binary.BigEndian.Uint64(b[2:])}
	rest := b[head:]
	var err error
	for _, text := range []*string{&c.who.Principal, &c.who.Address} {
		if *text, rest, err = cutText(rest); err != nil {
			return call{}, err
		}
	}
	if b[0] == callVersion {
		if c.who.Groups, rest, err = cutGroups(rest); err != nil {
			return call{}, err
		}
	}
	if c.who.Principal == "" && c.kind != endNotice {
		return call{}, errors.New("the call of a console does not say who asks") // "" would be a broker
	}
	c.body = rest
	return c, nil
}

func cutText(b []byte) (text string, rest []byte, err error) {
	length, size := binary.Uvarint(b)
	if size <= 0 || length > uint64(len(b)-size) {
		return "", nil, errShortCall
	}
	return string(b[size : size+int(length)]), b[size+int(length):], nil
}

// cutGroups reads names up to the empty text that ends them.
func cutGroups(b []byte) (acl.Groups, []byte, error) {
	var names []string
	for {
		name, rest, err := cutText(b)
		if err != nil || name == "" {
			return acl.NewGroups(names...), rest, err
		}
		names, b = append(names, name), rest
	}
}

// isVersionRefusal reports whether another node has refused a call for its version. Only the text of an error
// crosses a link.
func isVersionRefusal(err error) bool {
	return err != nil && strings.Contains(err.Error(), "the call of a console has version")
}
