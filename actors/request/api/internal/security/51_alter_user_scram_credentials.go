package security

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// AlterUserSCRAMCredentials, version 0 (KIP-554)
//
// Users are independent: one may fail while others are changed. A request may change one credential of a
// user. Clients send the salted password, which is enough to authenticate. It does not leave this handler:
// the controller gets only the derived keys.
func AlterUserSCRAMCredentials(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.AlterUserSCRAMCredentialsRequest)
	count := len(body.Deletions) + len(body.Upsertions)
	task := &credentialAlteration{refused: checkClusterChange(env, client, acl.Alter, count)}
	task.Env, task.Timeout = env, env.Settings.RequestTimeout
	for _, one := range body.Deletions {
		task.add(controller.AlterCredential{Key: credentialKey(one.Name, one.Mechanism)})
	}
	for _, one := range body.Upsertions {
		alter := controller.AlterCredential{Key: credentialKey(one.Name, one.Mechanism)}
		if task.refused == nil {
			// The salt is copied because it outlives the frame of the request.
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

// checkClusterChange returns an error if the client may not perform operation on the cluster, or if the
// request has too many items.
func checkClusterChange(env *request.Env, client request.Client, operation acl.Operation, items int) error {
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
	refused   error          // the whole request
	byUser    map[string]int // index into items, until the task starts
	rechecked bool           // the tokens have been looked up again after the deletions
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
	if a.ChangeTask.Answer(q, reply); q.Open() == 0 && !a.rechecked {
		a.rechecked = true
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
	if len(owners) == 0 || !a.Env.Access().DisconnectRevoked {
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
	err := a.refused
	if err == nil && alter.Credential == nil {
		err = checkPasswordDeletion(a.Env, alter.Key)
	}
	a.Items = append(a.Items, common.Change{Name: user, Request: alter, Err: err, Done: err != nil})
}

// checkPasswordDeletion refuses a deletion after which the password in a listener's users would be valid.
func checkPasswordDeletion(env *request.Env, key users.Key) error {
	if env.ListenersOf == nil {
		return nil
	}
	listeners := env.ListenersOf(key.User)
	if len(listeners) == 0 || env.Image().Users().Without(key).Has(key.User) {
		return nil
	}
	return protocol.Errorf(protocol.PolicyViolation, "Without a stored password, the user could log in with "+
		"the one in the users of listener %s. Remove the user there on all nodes and restart them first, or "+
		"set a new password.", strings.Join(listeners, " and of listener "))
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
