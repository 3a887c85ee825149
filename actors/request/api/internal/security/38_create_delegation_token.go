package security

import (
	"crypto/rand"
	"encoding/base64"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// CreateDelegationToken, versions 1-3 (KIP-48)
//
//	2    flexible
//	3    tokens for others (KIP-373)
//
// The metadata log has only what is derived from the HMAC of a token: enough to verify a client, but not
// enough to authenticate as one.

// The lifetimes of delegation tokens, which are Kafka's defaults.
const (
	tokenLifetime    = 24 * time.Hour     // until they have to be renewed
	maxTokenLifetime = 7 * 24 * time.Hour // however often they are renewed
)

const userType = "User"

// checkTokenAccess returns None if the client may use the delegation token APIs. The client must have
// authenticated by other means than a delegation token, and the broker must have a token secret.
func checkTokenAccess(env *request.Env, client request.Client) protocol.Code {
	switch {
	case client.Token || client.Principal == "" || client.Principal == request.Anonymous:
		return protocol.DelegationTokenRequestNotAllowed
	case env.Settings.Access.TokenSecret == "":
		return protocol.DelegationTokenAuthDisabled
	}
	return protocol.None
}

// CreateDelegationToken handles CreateDelegationToken requests.
func CreateDelegationToken(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.CreateDelegationTokenRequest)
	now := env.Now().UnixMilli()
	task := &tokenCreation{token: users.Token{Owner: client.Principal, Requester: client.Principal, Issued: now}}
	task.Env, task.Timeout = env, env.Settings.RequestTimeout
	t := &task.token
	if name := body.OwnerPrincipalName; name != nil && *name != "" {
		kind := ""
		if body.OwnerPrincipalType != nil {
			kind = *body.OwnerPrincipalType
		}
		t.Owner = kind + ":" + *name
	}
	code := checkTokenAccess(env, client)
	if allowed := code != protocol.DelegationTokenRequestNotAllowed; allowed && t.Owner != t.Requester {
		if refused := env.Refusal(client, acl.CreateTokens, acl.User(t.Owner)); refused != protocol.None {
			code = refused
		}
	}
	if t.Owner == t.Requester {
		t.Groups = slices.Collect(client.Groups.All())
	} else if code == protocol.None && strings.HasPrefix(t.Owner, acl.GroupPrefix) {
		code = protocol.InvalidPrincipalType // A token of "Group:admins" would have the rights of that group.
	}
	for _, renewer := range body.Renewers {
		if renewer.PrincipalType != userType && code == protocol.None {
			code = protocol.InvalidPrincipalType
		}
		t.Renewers = append(t.Renewers, renewer.PrincipalType+":"+renewer.PrincipalName)
	}
	lifetime := maxTokenLifetime.Milliseconds()
	if body.MaxLifetimeMillis > 0 {
		lifetime = min(lifetime, body.MaxLifetimeMillis)
	}
	if client.DirectoryUntil != 0 { // The token must not outlast the user's removal from the directory.
		lifetime = min(lifetime, client.DirectoryUntil-now)
	}
	t.Last, t.Expires = now+lifetime, now+min(lifetime, tokenLifetime.Milliseconds())
	task.Items = []common.Change{{}}
	if code != protocol.None {
		task.Items[0] = common.RejectedChange("", code, "")
	}
	return task
}

// tokenCreation is the task of a CreateDelegationToken request.
type tokenCreation struct {
	common.ChangeTask
	token users.Token
	hmac  []byte
}

// Start implements call.Task. Deriving the credentials takes milliseconds, for which only this request waits.
func (t *tokenCreation) Start(q *call.Questions) {
	if item := &t.Items[0]; !item.Done {
		if err := t.generate(t.Env.Settings.Access.TokenSecret); err != nil {
			*item = common.Change{Err: err, Done: true}
		}
		item.Request = controller.CreateToken{Token: t.token}
	}
	t.ChangeTask.Start(q)
}

func (t *tokenCreation) generate(secret string) error {
	id, err := image.NewTopicID(rand.Reader) // ids of tokens have the same form
	if err != nil {
		return err
	}
	t.token.ID = id.String()
	t.hmac = users.TokenHMAC(secret, t.token.ID)
	t.token.Digest = users.DigestOf(t.hmac)
	t.token.Credentials = make(map[users.Mechanism]users.Credential)
	for _, m := range users.Mechanisms() {
		credential, err := login.NewCredential(base64.StdEncoding.EncodeToString(t.hmac), m)
		if err != nil {
			return err
		}
		t.token.Credentials[m] = credential
	}
	return nil
}

// Response implements call.Task.
func (t *tokenCreation) Response() kmsg.Response {
	response := kmsg.NewPtrCreateDelegationTokenResponse()
	response.PrincipalType, response.PrincipalName = principalParts(t.token.Owner)
	kind, name := principalParts(t.token.Requester)
	response.TokenRequesterPrincipalType, response.TokenRequesterPrincipalName = kind, name
	response.IssueTimestamp, response.ExpiryTimestamp, response.MaxTimestamp = -1, -1, -1
	response.HMAC = []byte{}
	if err := t.Items[0].Outcome(); err != nil {
		response.ErrorCode = int16(protocol.CodeOf(err))
		return response
	}
	response.IssueTimestamp, response.ExpiryTimestamp = t.token.Issued, t.token.Expires
	response.MaxTimestamp, response.TokenID, response.HMAC = t.token.Last, t.token.ID, slices.Clone(t.hmac)
	return response
}

func principalParts(principal string) (kind, name string) {
	kind, name, _ = strings.Cut(principal, ":")
	return kind, name
}
