package acl

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Tag is the number of a tagged field (KIP-482) with a JSON value, by which Chronik extends the ACL APIs.
// Kafka counts its own tags from 0, and ignores those that it does not know.
//
//	tag         request                                     response
//	MembersTag  CreateAcls without creations: MemberChange  one result
//	MembersTag  DescribeAcls: a Member as the filter        the same tag: []Member
//	ExplainTag  DescribeAcls: ExplainRequest                the same tag: Explanation
//	PreviewTag  DescribeAcls: Proposal                      the same tag: Preview
//
// API keys of our own would have to be advertised to every client, and proxies would not pass them on.
type Tag uint32

// The tags. They stand at the top level of a request or response of version 2 or later.
const (
	MembersTag Tag = 0x4348 + iota
	ExplainTag
	PreviewTag
)

// MaxRequestBytes bounds the value of a tag in a request.
const MaxRequestBytes = 256 << 10

// MemberChange removes memberships and then adds others, all of them or none.
type MemberChange struct {
	Add    []Member `json:"add,omitempty"`
	Remove []Member `json:"remove,omitempty"`

	// AddOrphaned brings orphaned memberships back from a backup. Clients cannot send it.
	AddOrphaned []Member `json:"-"`
}

// ExplainRequest asks how a broker would decide about a client.
type ExplainRequest struct {
	Principal string       `json:"principal"`
	Host      string       `json:"host"` // If it is empty, only the ACLs for all hosts apply.
	Claimed   []string     `json:"claimed_groups,omitempty"`
	Operation Operation    `json:"operation"`
	Type      ResourceType `json:"resource_type"`
	Name      string       `json:"resource_name"`
}

// Check returns why no client could ask for this permission: INVALID_REQUEST.
func (r *ExplainRequest) Check() error {
	switch {
	case r.Host != "" && !IsAddress(strings.TrimPrefix(r.Host, ForwardedPrefix)):
		return invalid("The host %.100q is no IP address", r.Host)
	case r.Operation == kmsg.ACLOperationAll:
		return invalid("A decision is about one operation, not about all")
	}
	return Binding{
		Pattern{Resource{r.Type, r.Name}, kmsg.ACLResourcePatternTypeLiteral},
		Entry{r.Principal, wildcard, r.Operation, kmsg.ACLPermissionTypeAllow},
	}.CheckUsable()
}

// Explanation answers an ExplainRequest. The ACL that decides, if any, is the only one in the response.
type Explanation struct {
	Allowed       bool     `json:"allowed"`
	Reason        Reason   `json:"reason"`
	SuperUser     string   `json:"super_user,omitempty"`
	Tenant        string   `json:"tenant,omitempty"` // It owns the resource.
	Groups        []string `json:"groups"`           // The stored and the claimed ones.
	DependsOnHost bool     `json:"depends_on_host"`
	Node          int32    `json:"node"` // The broker whose configuration has counted.
}

// Proposal asks what a change of ACLs, members or users would lead to. It changes nothing.
type Proposal struct {
	Add         []Binding    `json:"add,omitempty"`
	Remove      []Binding    `json:"remove,omitempty"`
	Members     MemberChange `json:"members,omitzero"`
	DeleteUsers []string     `json:"delete_users,omitempty"`
	About       []string     `json:"about,omitempty"` // the principals that the Preview is to describe
}

// Preview answers a Proposal. Whoever has ALTER on the cluster can change access.
type Preview struct {
	Enforced       bool `json:"enforced"`         // ACLs count.
	LocksOutCaller bool `json:"locks_out_caller"` // The caller could no longer change access.
	LocksOutAll    bool `json:"locks_out_all"`    // No user with a password could.

	Principals map[string]PrincipalPreview `json:"principals"`
}

// PrincipalPreview describes a user or a group.
type PrincipalPreview struct {
	Known        bool `json:"known"`         // A password, an ACL, a membership or a setting names it now.
	SuperUser    bool `json:"super_user"`    // It is one now, by its name or by a group.
	HasAnonymous bool `json:"has_anonymous"` // It stands for the clients that have not logged in, too.
	HasGroup     bool `json:"has_group"`     // After the change, it may consume in some consumer group.
}

// Set adds the tag to a message. The value has the type that the table of Tag names.
func (t Tag) Set(tags *kmsg.Tags, value any) {
	data, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Sprintf("BUG: got %v, want that %T can be encoded", err, value))
	}
	tags.Set(uint32(t), data)
}

// Find returns the value of the tag in a message.
func (t Tag) Find(tags *kmsg.Tags) (data []byte, found bool) {
	tags.Each(func(number uint32, value []byte) {
		if number == uint32(t) {
			data, found = value, true
		}
	})
	return data, found
}

// DecodeRequest parses the value of a tag in a request, or returns INVALID_REQUEST. An unknown field is an
// error, so that no request of a newer client is carried out in part.
func DecodeRequest(data []byte, into any) error {
	if len(data) > MaxRequestBytes {
		return invalid("The request has more than %d bytes; send it in parts", MaxRequestBytes)
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return invalid("The tagged field cannot be read: %.200s", err)
	}
	return nil
}
