package common

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
)

// TopicAccess keeps topics that a client may not describe out of its assignments and of responses about
// groups. The client has not asked for these topics by name, so no refusal is audited.
type TopicAccess struct {
	Env    *request.Env
	Client request.Client
}

var _ map[TopicAccess]bool // classic.TopicAccess requires a comparable type.

// MayDescribe implements classic.TopicAccess.
func (a TopicAccess) MayDescribe(topic string) bool {
	return a.Env.May(a.Client, acl.Describe, acl.Topic(topic))
}

// Hides reports whether the client may not describe topic.
func (a TopicAccess) Hides(topic string) bool { return !a.MayDescribe(topic) }

// Visible returns a copy of names without the topics that the client may not describe.
func (a TopicAccess) Visible(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), a.Hides)
}

// UnauthorizedTopicsMessage is the error message for a group with topics that the client may not describe.
const UnauthorizedTopicsMessage = "The group has described topic(s) that the client is not " +
	"authorized to describe."
