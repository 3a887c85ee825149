package image

import (
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// Users returns the SCRAM credentials of the cluster's users.
func (i *Image) Users() users.Set { return i.users }

// Secret returns random bytes that the cluster got with its first user, and that never change; none if it
// never had users. Clients must not learn them.
func (i *Image) Secret() []byte { return i.secret }

func (i *Image) alterCredential(c *metadatapb.AlterCredential) (Event, error) {
	if len(i.secret) == 0 {
		i.secret = c.GetSecret()
	}
	key, credential := CredentialFrom(c.GetCredential())
	if c.GetRemove() {
		if _, has := i.users.Find(key.User, key.Mechanism); !has {
			return nil, conflict("%q has no password for %s", key.User, key.Mechanism)
		}
		i.users = i.users.Without(key)
		if c.GetOrphanMembers() {
			i.orphanMembers(key.User)
		}
		return CredentialAltered{Key: key, Removed: true}, nil
	}
	if err := i.setCredential(key, credential); err != nil {
		return nil, err
	}
	i.dropOrphanedMembers(key.User)
	return CredentialAltered{Key: key}, nil
}

func (i *Image) setCredential(key users.Key, credential users.Credential) error {
	err := key.Check()
	if err == nil {
		err = credential.Check(key.Mechanism)
	}
	if err != nil {
		return conflict("password of %q for %s: %v", key.User, key.Mechanism, err)
	}
	i.users = i.users.With(key, credential)
	return nil
}

// CredentialProto returns the durable form of a credential.
func CredentialProto(key users.Key, credential users.Credential) *metadatapb.Credential {
	return &metadatapb.Credential{
		User: key.User, Mechanism: int32(key.Mechanism), Salt: credential.Salt, Iterations: credential.Iterations,
		StoredKey: credential.StoredKey, ServerKey: credential.ServerKey,
	}
}

// CredentialFrom is the inverse of CredentialProto.
func CredentialFrom(stored *metadatapb.Credential) (users.Key, users.Credential) {
	return keyFrom(stored.GetUser(), stored.GetMechanism()), users.Credential{
		Salt: stored.GetSalt(), Iterations: stored.GetIterations(),
		StoredKey: stored.GetStoredKey(), ServerKey: stored.GetServerKey(),
	}
}

// keyFrom returns the key of a credential. A number that no mechanism can have becomes that of none.
func keyFrom(user string, mechanism int32) users.Key {
	if int32(users.Mechanism(mechanism)) != mechanism {
		mechanism = 0
	}
	return users.Key{User: user, Mechanism: users.Mechanism(mechanism)}
}
