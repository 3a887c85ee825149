package security

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// AlterUserScramCredentials, version 0 (KIP-554)
//
// Users stand for themselves: one may be refused while others are changed. A request may change one
// credential of a user. Clients send the salted password, with which one could log in. It goes no further
// than here: the controller gets what is derived from it.
func AlterUserSCRAMCredentials(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.AlterUserSCRAMCredentialsRequest)
	count := len(body.Deletions) + len(body.Upsertions)
	task := &credentialAlteration{refused: manyRefusal(env, client, acl.Alter, count)}
	task.Env, task.Timeout = env, env.Settings.RequestTimeout
	for _, one := range body.Deletions {
		task.add(controller.AlterCredential{Key: credentialKey(one.Name, one.Mechanism)})
	}
	for _, one := range body.Upsertions {
		alter := controller.AlterCredential{Key: credentialKey(one.Name, one.Mechanism)}
		if task.refused == nil {
			// The salt is kept for good, and the frame of the request is not.
			salt := slices.Clone(one.Salt)
			credential := users.FromSalted(alter.Key.Mechanism, one.SaltedPassword, salt, one.Iterations)
			alter.Credential = &credential
		}
		task.add(alter)
	}
	return task
}

func credentialKey(user string, mechanism int8) users.Key {
	return users.Key{User: user, Mechanism: users.Mechanism(mechanism)}
}

// manyRefusal returns why a client may not do something with the cluster by a request of so many items, nil
// if it may.
func manyRefusal(env *request.Env, client request.Client, operation acl.Operation, items int) error {
	if code := env.Refusal(client, operation, acl.Cluster); code != protocol.None {
		return protocol.Errorf(code, "Cluster authorization failed.")
	}
	if items > common.MaxChanges {
		return common.ErrTooManyChanges
	}
	return nil
}

// credentialAlteration is the task of an AlterUserScramCredentials request, with one item for each user.
type credentialAlteration struct {
	common.ChangeTask
	refused error          // the whole request
	byUser  map[string]int // index into items, until the task starts
	swept   bool           // the tokens have been looked up again after the deletions
}

// Start implements call.Task. The delegation tokens of users whose passwords are deleted go first, so that
// an interrupted request can be repeated.
func (a *credentialAlteration) Start(q *call.Questions) {
	passwords := a.Env.Image().Users()
	a.Items = append(a.tokenRemovals(func(key users.Key) bool {
		_, exists := passwords.Find(key.User, key.Mechanism)
		return exists
	}), a.Items...)
	a.ChangeTask.Start(q)
}

// Answer implements call.Task. At the start, this broker may have lacked tokens that the metadata log has
// before a deletion. It has all of them once the deletion is answered.
func (a *credentialAlteration) Answer(q *call.Questions, reply any) {
	if a.ChangeTask.Answer(q, reply); q.Open() == 0 && !a.swept {
		a.swept = true
		a.Items = append(a.Items, a.tokenRemovals(func(users.Key) bool { return true })...)
		a.ChangeTask.Start(q)
	}
}

// tokenRemovals returns an item, named after the owner, for each delegation token with which a user could
// connect after the deletion of a password. It skips failed deletions, and those that counts rejects.
func (a *credentialAlteration) tokenRemovals(counts func(users.Key) bool) (removals []common.Change) {
	owners := map[string]string{}
	for _, item := range a.Items {
		alter, is := item.Request.(controller.AlterCredential)
		if is && item.Err == nil && alter.Credential == nil && counts(alter.Key) {
			owners[acl.UserPrefix+item.Name] = item.Name
		}
	}
	if len(owners) == 0 || !a.Env.Settings.Access.DisconnectRevoked {
		return nil
	}
	for token := range a.Env.Image().Tokens().All() {
		if user, deleted := owners[token.Owner]; deleted {
			remove := controller.LimitToken{Digest: token.Digest, By: token.Owner, Remove: true}
			removals = append(removals, common.Change{Name: user, Request: remove})
		}
	}
	return removals
}

func (a *credentialAlteration) add(alter controller.AlterCredential) {
	user := alter.Key.User
	if at, twice := a.byUser[user]; twice {
		if a.refused == nil {
			a.Items[at] = common.RejectedChange(user, protocol.DuplicateResource,
				"A user credential cannot be altered twice in the same request")
		}
		return
	}
	if a.byUser == nil {
		a.byUser = make(map[string]int)
	}
	a.byUser[user] = len(a.Items)
	a.Items = append(a.Items, common.Change{Name: user, Request: alter, Err: a.refused, Done: a.refused != nil})
}

// Response implements call.Task.
func (a *credentialAlteration) Response() kmsg.Response {
	response := kmsg.NewPtrAlterUserSCRAMCredentialsResponse()
	tokenErrors := map[string]error{}
	var ofUsers []common.Change
	for _, item := range a.Items {
		if _, isToken := item.Request.(controller.LimitToken); !isToken {
			ofUsers = append(ofUsers, item)
		} else if err := item.Outcome(); err != nil && protocol.CodeOf(err) != protocol.DelegationTokenNotFound {
			tokenErrors[item.Name] = err
		}
	}
	for _, item := range ofUsers {
		err := cmp.Or(item.Outcome(), tokenErrors[item.Name])
		one := kmsg.NewAlterUserSCRAMCredentialsResponseResult()
		one.User = item.Name
		one.ErrorCode, one.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
		response.Results = append(response.Results, one)
	}
	return response
}
