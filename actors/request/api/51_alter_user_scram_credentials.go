package api

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// AlterUserScramCredentials, version 0 (KIP-554)
//
// Users stand for themselves: one may be refused while others are changed. A request may change one
// credential of a user. Clients send the salted password, with which one could log in. It goes no further
// than here: the controller gets what is derived from it.

func alterCredentials(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.AlterUserSCRAMCredentialsRequest)
	count := len(body.Deletions) + len(body.Upsertions)
	task := &credentialAlteration{refused: manyRefusal(env, client, acl.Alter, count)}
	task.env, task.timeout = env, env.Settings.RequestTimeout
	if task.refused == nil && env.Settings.Access.DisconnectRevoked {
		task.removeTokens(body.Deletions)
	}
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
	if items > maxChanges {
		return tooMany
	}
	return nil
}

// credentialAlteration is the task of an AlterUserScramCredentials request, with one item for each user.
type credentialAlteration struct {
	changes
	refused error          // the whole request
	byUser  map[string]int // index into items
	tokens  int            // the first so many items remove delegation tokens, and are named after their owners
}

// removeTokens removes the delegation tokens of the users whose passwords are deleted, since those users
// could connect again with them. The tokens go first, so that an interrupted request can be repeated.
func (a *credentialAlteration) removeTokens(deletions []kmsg.AlterUserSCRAMCredentialsRequestDeletion) {
	current, owners := a.env.Image(), map[string]string{}
	for _, one := range deletions {
		if _, exists := current.Users().Find(one.Name, users.Mechanism(one.Mechanism)); exists {
			owners[userType+":"+one.Name] = one.Name
		}
	}
	for token := range current.Tokens().All() {
		if user, deleted := owners[token.Owner]; deleted {
			remove := controller.LimitToken{Digest: token.Digest, By: token.Owner, Remove: true}
			a.items = append(a.items, change{name: user, request: remove})
		}
	}
	a.tokens = len(a.items)
}

func (a *credentialAlteration) add(alter controller.AlterCredential) {
	user := alter.Key.User
	if at, twice := a.byUser[user]; twice {
		if a.refused == nil {
			a.items[at] = refusal(user, protocol.DuplicateResource,
				"A user credential cannot be altered twice in the same request")
		}
		return
	}
	if a.byUser == nil {
		a.byUser = make(map[string]int)
	}
	a.byUser[user] = len(a.items)
	a.items = append(a.items, change{name: user, request: alter, err: a.refused, done: a.refused != nil})
}

// Response implements call.Task.
func (a *credentialAlteration) Response() kmsg.Response {
	response := kmsg.NewPtrAlterUserSCRAMCredentialsResponse()
	tokenErrors := map[string]error{}
	for i := range a.tokens {
		if err := a.items[i].outcome(); err != nil && protocol.CodeOf(err) != protocol.DelegationTokenNotFound {
			tokenErrors[a.items[i].name] = err
		}
	}
	for i := a.tokens; i < len(a.items); i++ {
		err := cmp.Or(a.items[i].outcome(), tokenErrors[a.items[i].name])
		one := kmsg.NewAlterUserSCRAMCredentialsResponseResult()
		one.User = a.items[i].name
		one.ErrorCode, one.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
		response.Results = append(response.Results, one)
	}
	return response
}
