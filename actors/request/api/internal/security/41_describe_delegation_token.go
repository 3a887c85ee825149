package security

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeDelegationToken, versions 1-3 (KIP-48)
//
//	2    flexible
//	3    the requester of each token (KIP-373)
//
// Clients see the tokens that they own, may renew, or requested for another user. They see others with the
// permission to DESCRIBE the token, or to DESCRIBE_TOKENS of its owner.
func DescribeDelegationToken(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	body := r.Body.(*kmsg.DescribeDelegationTokenRequest)
	response := kmsg.NewPtrDescribeDelegationTokenResponse()
	response.TokenDetails = []kmsg.DescribeDelegationTokenResponseTokenDetail{}
	if code := checkTokenAccess(env, client); code != protocol.None {
		response.ErrorCode = int16(code)
		return response
	}
	secret := env.Settings.Access.TokenSecret
	owners := make(map[string]bool, len(body.Owners))
	for _, owner := range body.Owners {
		owners[owner.PrincipalType+":"+owner.PrincipalName] = true
	}
	for token := range env.Image().Tokens().All() {
		wanted := body.Owners == nil || owners[token.Owner] || owners[token.Requester] ||
			slices.ContainsFunc(token.Renewers, func(renewer string) bool { return owners[renewer] })
		if wanted && token.Of(secret) && mayDescribeToken(env, client, token) {
			response.TokenDetails = append(response.TokenDetails, tokenDetail(token, secret))
		}
	}
	return response
}

func mayDescribeToken(env *request.Env, client request.Client, token users.Token) bool {
	return token.BelongsTo(client.Principal) || token.Requester == client.Principal ||
		env.May(client, acl.Describe, acl.DelegationToken(token.ID)) ||
		env.May(client, acl.DescribeTokens, acl.User(token.Owner))
}

func tokenDetail(t users.Token, secret string) kmsg.DescribeDelegationTokenResponseTokenDetail {
	detail := kmsg.NewDescribeDelegationTokenResponseTokenDetail()
	detail.PrincipalType, detail.PrincipalName = principalParts(t.Owner)
	detail.TokenRequesterPrincipalType, detail.TokenRequesterPrincipalName = principalParts(t.Requester)
	detail.IssueTimestamp, detail.ExpiryTimestamp, detail.MaxTimestamp = t.Issued, t.Expires, t.Last
	detail.TokenID, detail.HMAC = t.ID, users.TokenHMAC(secret, t.ID)
	for _, renewer := range t.Renewers {
		one := kmsg.NewDescribeDelegationTokenResponseTokenDetailRenewer()
		one.PrincipalType, one.PrincipalName = principalParts(renewer)
		detail.Renewers = append(detail.Renewers, one)
	}
	return detail
}
