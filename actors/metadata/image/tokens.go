package image

import (
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// Tokens returns the delegation tokens. Those that have expired may still be there for a while.
func (i *Image) Tokens() users.Tokens { return i.tokens }

func (i *Image) alterTokens(c *metadatapb.AlterTokens) (Event, error) {
	for _, id := range c.GetRemove() {
		i.tokens = i.tokens.Without(id)
	}
	if c.GetSet() == nil {
		return TokensAltered{Removed: c.GetRemove()}, nil
	}
	token := TokenFrom(c.GetSet())
	if err := token.Check(); err != nil {
		return nil, conflict("delegation token: %v", err)
	}
	i.tokens = i.tokens.With(token)
	return TokensAltered{ID: token.ID, Expires: token.Expires, Removed: c.GetRemove()}, nil
}

// TokenProto returns the durable form of a delegation token.
func TokenProto(t users.Token) *metadatapb.Token {
	stored := &metadatapb.Token{
		Id: t.ID, Owner: t.Owner, Requester: t.Requester, Renewers: t.Renewers, Groups: t.Groups,
		IssuedMs: t.Issued, ExpiresMs: t.Expires, LastMs: t.Last, Digest: t.Digest,
	}
	for _, m := range users.Mechanisms() {
		if credential, has := t.Credentials[m]; has {
			key := users.Key{Mechanism: m}
			stored.Credentials = append(stored.Credentials, CredentialProto(key, credential))
		}
	}
	return stored
}

// TokenFrom is the inverse of TokenProto.
func TokenFrom(stored *metadatapb.Token) users.Token {
	t := users.Token{
		ID: stored.GetId(), Owner: stored.GetOwner(), Requester: stored.GetRequester(),
		Renewers: stored.GetRenewers(), Issued: stored.GetIssuedMs(), Expires: stored.GetExpiresMs(),
		Last: stored.GetLastMs(), Digest: stored.GetDigest(), Groups: stored.GetGroups(),
		Credentials: make(map[users.Mechanism]users.Credential, len(stored.GetCredentials())),
	}
	for _, one := range stored.GetCredentials() {
		key, credential := CredentialFrom(one)
		t.Credentials[key.Mechanism] = credential
	}
	return t
}

func (i *Image) restoreTokens(stored []*metadatapb.Token) error {
	for _, one := range stored {
		token := TokenFrom(one)
		if _, has := i.tokens.Find(token.ID); has || token.Check() != nil {
			return corrupt("malformed or repeated delegation token %q", token.ID)
		}
		i.tokens = i.tokens.With(token)
	}
	return nil
}
