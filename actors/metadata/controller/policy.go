package controller

import (
	"strconv"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// checkPolicyRevision accepts a policy only if it was derived from the stored one. Package policy decides
// what it contains.
func checkPolicyRevision(tail *image.Image, next map[string]string) error {
	last, _ := strconv.ParseInt(tail.Policy()[image.PolicyRevision], 10, 64) // Without a policy it is 0.
	if next[image.PolicyRevision] != strconv.FormatInt(last+1, 10) {
		return refuse(protocol.InvalidUpdateVersion, "The settings of the cluster have changed meanwhile.")
	}
	return nil
}
