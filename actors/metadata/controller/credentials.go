package controller

import (
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// MaxCredentials bounds the credentials of a cluster: every broker has all of them in memory.
const MaxCredentials = 100_000

// secretSize is the size of the secret of a cluster, in bytes.
const secretSize = 32

// AlterCredential gives a user another password for one mechanism, or removes it (KIP-554).
type AlterCredential struct {
	Key        users.Key
	Credential *users.Credential // nil to remove it
}

func (p *Planner) alterCredential(tail *image.Image, r AlterCredential) (*metadatapb.Command, error) {
	if err := r.Key.Check(); err != nil {
		return nil, err
	}
	_, has := tail.Users().Find(r.Key.User, r.Key.Mechanism)
	if r.Credential == nil && !has {
		return nil, refuse(protocol.ResourceNotFound, "Attempt to delete a user credential that does not exist")
	}
	if r.Credential != nil {
		if err := r.Credential.Check(r.Key.Mechanism); err != nil {
			return nil, err
		}
		if !has && tail.Users().Len() >= MaxCredentials {
			return nil, refuse(protocol.PolicyViolation, "There would be more than %d credentials.", MaxCredentials)
		}
		if err := checkOrphanedMembers(tail.ACLs(), r.Key.User); err != nil {
			return nil, err
		}
	}
	alter := credentialChange(r)
	alter.OrphanMembers = r.Credential == nil && orphansMembers(tail, r.Key)
	if len(tail.Secret()) == 0 {
		secret, err := p.generateSecret()
		if err != nil {
			return nil, err
		}
		alter.Secret = secret
	}
	return &metadatapb.Command{Kind: &metadatapb.Command_AlterCredential{AlterCredential: alter}}, nil
}

// generateSecret returns a new random cluster secret. A cluster gets its secret with its first user.
func (p *Planner) generateSecret() ([]byte, error) {
	secret := make([]byte, secretSize)
	if _, err := io.ReadFull(p.random, secret); err != nil {
		return nil, fmt.Errorf("draw the secret of the cluster: %w", err)
	}
	return secret, nil
}

func credentialChange(r AlterCredential) *metadatapb.AlterCredential {
	var credential users.Credential
	if r.Credential != nil {
		credential = *r.Credential
	}
	return &metadatapb.AlterCredential{
		Credential: image.CredentialProto(r.Key, credential), Remove: r.Credential == nil,
	}
}

func decodeAlterCredential(encoded *metadatapb.AlterCredential) AlterCredential {
	key, credential := image.CredentialFrom(encoded.GetCredential())
	if encoded.GetRemove() {
		return AlterCredential{Key: key}
	}
	return AlterCredential{Key: key, Credential: &credential}
}

// allowAllACLs returns the ACLs that allow a principal every operation, whether or not ACLs are enforced
// yet.
func allowAllACLs(principal string) []acl.Binding {
	const all = "*"
	var acls []acl.Binding
	for _, one := range []acl.Resource{
		acl.Cluster, acl.Topic(all), acl.Group(all), acl.TransactionalID(all), acl.DelegationToken(all),
		acl.User(all),
	} {
		acls = append(acls, acl.Binding{
			Pattern: acl.Pattern{Resource: one, Kind: kmsg.ACLResourcePatternTypeLiteral},
			Entry: acl.Entry{Principal: principal, Host: "*", Operation: kmsg.ACLOperationAll,
				Permission: kmsg.ACLPermissionTypeAllow},
		})
	}
	return acls
}

// addFirstUser adds the first user to the command that bootstraps a cluster. Both are one command, so that
// no crash can leave a cluster without its user.
func (p *Planner) addFirstUser(form *metadatapb.FormCluster, first users.Account) error {
	if first.Name == "" {
		return nil
	}
	for _, m := range users.Mechanisms() {
		key, credential := users.Key{User: first.Name, Mechanism: m}, first.Credentials[m]
		if err := key.Check(); err != nil {
			return err
		}
		if err := credential.Check(m); err != nil {
			return err
		}
		form.Credentials = append(form.Credentials, image.CredentialProto(key, credential))
	}
	secret, err := p.generateSecret()
	form.Secret = secret
	form.Acls = image.ACLProto(allowAllACLs("User:" + first.Name))
	return err
}
