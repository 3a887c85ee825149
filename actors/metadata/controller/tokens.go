package controller

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// MaxTokens bounds the delegation tokens of a cluster: every broker has all of them in memory.
// One user may make half of them, so that others have room.
const MaxTokens = 10_000

// CreateToken adds a delegation token (KIP-48).
type CreateToken struct{ Token users.Token }

// LimitToken renews, expires or removes a delegation token. The times come from the caller's clock.
type LimitToken struct {
	Digest []byte // of the token's HMAC
	By     string // the requesting principal
	Now    int64  // milliseconds since 1970, as Until
	Until  int64  // the new expiry, capped at the token's maximum lifetime
	Remove bool   // at once, even if it has expired
}

// SweepTokens removes the delegation tokens that have expired.
type SweepTokens struct{ Now int64 }

func createToken(tail *image.Image, r CreateToken) (*metadatapb.Command, error) {
	if err := r.Token.Check(); err != nil {
		return nil, err
	}
	if _, has := tail.Tokens().Find(r.Token.ID); has {
		return nil, refuse(protocol.InvalidRequest, "There is a delegation token of that id.")
	}
	if tail.Tokens().Len() >= MaxTokens {
		return nil, refuse(protocol.PolicyViolation, "There would be more than %d delegation tokens.", MaxTokens)
	}
	if tokensBy(tail, r.Token.Requester) >= MaxTokens/2 {
		return nil, refuse(protocol.PolicyViolation, "%s would have made more than %d delegation tokens.",
			r.Token.Requester, MaxTokens/2)
	}
	return alterTokens(&metadatapb.AlterTokens{Set: image.TokenProto(r.Token)}), nil
}

// tokensBy returns how many tokens requester has created. It returns 0 without counting if the cluster has
// too few tokens for any requester to be at the limit.
func tokensBy(tail *image.Image, requester string) (count int) {
	if tail.Tokens().Len() < MaxTokens/2 {
		return 0
	}
	for token := range tail.Tokens().All() {
		if token.Requester == requester {
			count++
		}
	}
	return count
}

func limitToken(tail *image.Image, r LimitToken) (*metadatapb.Command, error) {
	token, found := tail.Tokens().ByDigest(r.Digest)
	switch {
	case !found:
		return nil, &protocol.Error{Code: protocol.DelegationTokenNotFound}
	case !token.BelongsTo(r.By):
		return nil, &protocol.Error{Code: protocol.DelegationTokenOwnerMismatch}
	case r.Remove:
		return alterTokens(&metadatapb.AlterTokens{Remove: []string{token.ID}}), nil
	case token.Expired(r.Now):
		return nil, &protocol.Error{Code: protocol.DelegationTokenExpired}
	}
	token.Expires = min(token.Last, r.Until)
	return alterTokens(&metadatapb.AlterTokens{Set: image.TokenProto(token)}), nil
}

func sweepTokens(tail *image.Image, r SweepTokens) *metadatapb.Command {
	expired := &metadatapb.AlterTokens{}
	for token := range tail.Tokens().All() {
		if token.Expired(r.Now) {
			expired.Remove = append(expired.Remove, token.ID)
		}
	}
	return alterTokens(expired)
}

func alterTokens(c *metadatapb.AlterTokens) *metadatapb.Command {
	return &metadatapb.Command{Kind: &metadatapb.Command_AlterTokens{AlterTokens: c}}
}
