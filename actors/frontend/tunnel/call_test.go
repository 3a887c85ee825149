package tunnel

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// FuzzCall: bytes of another node never break this one, and what is understood means the same when it is sent on.
func FuzzCall(f *testing.F) {
	one := Call{
		Kind: kafkaCall, number: 1 << 63, Who: Client{Principal: "User:ann", Address: "192.0.2.1:1"}, Body: []byte("x"),
	}
	over := Call{Kind: endNotice, number: 7}
	for _, seed := range [][]byte{one.encode(), over.encode(), one.encode()[:12], {callVersion + 1}, nil} {
		f.Add(seed)
	}
	one.Who.Groups = acl.NewGroups("payments", "interns")
	f.Add(one.encode())
	f.Fuzz(func(t *testing.T, sent []byte) {
		got, err := ParseCall(sent)
		if err != nil {
			return
		}
		if got.Kind == kafkaCall && got.Who.Principal == "" {
			t.Error("a request without a person would have the rights of the broker")
		}
		again, err := ParseCall(got.encode())
		if err != nil || !reflect.DeepEqual(got, again) {
			t.Errorf("got %+v, %v, want %+v", again, err, got)
		}
	})
}

// TestFramesHaveABound: a response that says it is larger than people may get takes no memory.
func TestFramesHaveABound(t *testing.T) {
	if _, err := readFrame(bytes.NewReader([]byte{0x7f, 0xff, 0xff, 0xff})); err == nil {
		t.Error("got no error for 2 GiB")
	}
	var wire bytes.Buffer
	if err := writeFrame(&wire, []byte("abc")); err != nil {
		t.Fatal(err)
	}
	if frame, err := readFrame(&wire); err != nil || string(frame) != "abc" {
		t.Errorf("got %q, %v", frame, err)
	}
}
