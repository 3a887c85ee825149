package wire

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
)

// Side identifies the sender in the HMAC of sealed items, so that they cannot be reflected back to it.
type Side byte

// Sides of a connection.
const (
	Dialler Side = iota + 1
	Listener
)

// errForged says that the items of a peer were changed on the way, or lack their seal.
var errForged = errors.New("hello of the peer was changed on the way")

// Seal appends a Sealed item with the HMAC of items under the connection's key. With a nil key it returns
// items unchanged.
func Seal(key []byte, side Side, items []Item) []Item {
	if key == nil {
		return items
	}
	sum, err := seal(key, side, items)
	if err != nil {
		return items // they cannot be sent either
	}
	return append(items, Item{Kind: Sealed, Text: string(sum)})
}

// Unseal verifies and removes the HMAC that Seal has appended. With a nil key it returns items unchanged.
func Unseal(key []byte, side Side, items []Item) ([]Item, error) {
	if key == nil {
		return items, nil
	}
	last := len(items) - 1
	if last < 0 || items[last].Kind != Sealed {
		return nil, errForged
	}
	want, err := seal(key, side, items[:last])
	if err != nil || !hmac.Equal(want, []byte(items[last].Text)) {
		return nil, errForged
	}
	return items[:last], nil
}

func seal(key []byte, side Side, items []Item) ([]byte, error) {
	frame := Frame{Items: items}
	data, err := frame.encode()
	if err != nil {
		return nil, err
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte{byte(side)})
	for _, one := range data {
		mac.Write(one.ReadOnlyData())
	}
	return mac.Sum(nil), nil
}
