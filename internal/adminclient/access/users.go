package access

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// User describes a user's SCRAM credentials.
type User struct {
	Name        string       `json:"name"`
	Credentials []credential `json:"credentials"`
}

type credential struct {
	Mechanism  string `json:"mechanism"`
	Iterations int32  `json:"iterations"`
}

var errNoUser = errors.New("there is no user")

// usersNamed returns users, all without names. One that does not exist is an error.
func usersNamed(s *ops.Session, client *kadm.Client, names []string) ([]User, error) {
	if err := checkLength(names...); err != nil {
		return nil, err
	}
	once := slices.Compact(slices.Sorted(slices.Values(names))) // the cluster refuses one that is named twice
	found, err := client.DescribeUserSCRAMs(s.Context, once...)
	if err != nil {
		return nil, err
	}
	users, problems := []User{}, []error(nil)
	for _, one := range found.Sorted() {
		switch err := ops.Refused(one.Err, one.ErrMessage); {
		case errors.Is(err, kerr.ResourceNotFound):
			problems = append(problems, fmt.Errorf("%w %s with a password", errNoUser, quoted(one.User)))
			continue
		case err != nil:
			problems = append(problems, fmt.Errorf("user %s: %w", quoted(one.User), err))
			continue
		}
		described := User{Name: one.User, Credentials: []credential{}}
		for _, known := range one.CredInfos {
			described.Credentials = append(described.Credentials,
				credential{known.Mechanism.String(), known.Iterations})
		}
		users = append(users, described)
	}
	return users, errors.Join(problems...)
}

func printUsers(s *ops.Session, users []User) error {
	table := s.Table("USER", "LOGS IN WITH")
	for _, one := range users {
		table.Row(one.Name, one.mechanisms())
	}
	return table.End()
}

func (u *User) mechanisms() string {
	names := make([]string, len(u.Credentials))
	for i, one := range u.Credentials {
		names[i] = one.Mechanism
	}
	return strings.Join(names, ", ")
}

// ListUsers prints who can log in.
type ListUsers struct {
	Names []string
}

// Result returns the users. A name without a password is an error.
func (l *ListUsers) Result(s *ops.Session) ([]User, error) {
	client, err := s.Admin()
	if err != nil {
		return nil, err
	}
	names, err := storedNames(s, client, l.Names)
	if err != nil {
		return nil, err
	}
	return usersNamed(s, client, names)
}

// Run lists the users.
func (l *ListUsers) Run(s *ops.Session) error {
	users, err := l.Result(s)
	switch {
	case err != nil:
		return err
	case s.JSON:
		return s.Value(users)
	}
	return printUsers(s, users)
}

// SetUser gives a user a password.
type SetUser struct {
	Name string
	Only string // The only SCRAM mechanism to keep. Empty means both.
	New  bool   // Refuse a user that exists.

	Password string
	// ReadPassword, if it is not nil, replaces Password. It is called once the cluster has been reached.
	ReadPassword func() (string, error)
}

// Run sets the password.
func (u *SetUser) Run(s *ops.Session) error { return s.Perform(u, false) }

// Plan implements ops.Change. It normalises Name.
func (u *SetUser) Plan(s *ops.Session) (*ops.Plan, error) {
	only := strings.ToUpper(strings.TrimSpace(u.Only))
	if only != "" && only != kadm.ScramSha256.String() && only != kadm.ScramSha512.String() {
		return nil, ops.Misuse("--only: %s is neither SCRAM-SHA-256 nor SCRAM-SHA-512", quoted(u.Only))
	}
	if err := cmp.Or(checkLength(u.Name), ops.CheckLineEnds(u.Name)); err != nil {
		return nil, err
	}
	connection, err := clientFor(s, acl.Alter) // Connect first, so that nobody types a password in vain.
	if err != nil {
		return nil, err
	}
	client := kadm.NewClient(connection)
	name, err := storedName(s, client, u.Name)
	if err != nil {
		return nil, err
	}
	plan := &ops.Plan{Done: "User " + name + " has the new password."}
	var before holdings
	if u.Name = name; !s.Lacks(acl.Describe, acl.Cluster) {
		switch _, err := usersNamed(s, client, []string{name}); {
		case errors.Is(err, errNoUser):
			before, plan.Done = holdingsOf(s, name), "User "+name+" was created."
		case err == nil && u.New:
			return nil, ops.Misuse("there is a user %s already", name)
		case u.New: // The password of a user who exists must not be replaced.
			return nil, err
		}
	}
	password := u.Password
	if u.ReadPassword != nil {
		if password, err = u.ReadPassword(); err != nil {
			return nil, err
		}
	}
	if password == "" {
		return nil, ops.Misuse("the password is empty")
	}
	plan.Send = func() error { return u.send(s, client, only, password, before) }
	return plan, nil
}

// storedName returns the name of a user as UserName normalises it, unless a user has the very name that was
// typed. Other tools can create one such as "User:ann".
func storedName(s *ops.Session, client *kadm.Client, typed string) (string, error) {
	name, err := UserName(typed)
	if name != typed && typed != "" {
		if _, err := usersNamed(s, client, []string{typed}); err == nil {
			return typed, nil
		}
	}
	return name, err
}

func storedNames(s *ops.Session, client *kadm.Client, typed []string) (names []string, err error) {
	names = make([]string, len(typed))
	for i := range typed {
		if names[i], err = storedName(s, client, typed[i]); err != nil {
			return nil, err
		}
	}
	return names, nil
}

// send sets or deletes the credential of every mechanism, so that a user never keeps two different passwords.
func (u *SetUser) send(s *ops.Session, client *kadm.Client, only, password string, before holdings) error {
	result := User{Name: u.Name}
	for _, mechanism := range changeOrder(ownCredential(s, client, u.Name), only) {
		if only != "" && only != mechanism.String() {
			if err := dropCredential(s, client, u.Name, mechanism); err != nil {
				return u.partialFailure(result, err)
			}
			continue
		}
		one, err := salted(u.Name, password, mechanism)
		if err != nil {
			return err
		}
		if err := alteredUser(client.AlterUserSCRAMs(s.Context, nil, []kadm.UpsertSCRAM{one})); err != nil {
			return u.partialFailure(result, err)
		}
		result.Credentials = append(result.Credentials, credential{mechanism.String(), scramIterations})
	}
	noteInheritance(s, u.Name, before)
	slices.SortFunc(result.Credentials, func(a, b credential) int {
		return cmp.Compare(a.Mechanism, b.Mechanism)
	})
	if s.JSON {
		return s.Value(result)
	}
	return s.Line("%s can log in with %s", show.Text(u.Name), result.mechanisms())
}

// ownCredential returns the mechanism of the user's credential on which the command's login depends, or "".
// A node checks PLAIN against SCRAM-SHA-256 if the user has that.
func ownCredential(s *ops.Session, client *kadm.Client, name string) string {
	if login := s.LoginOf(name); login != config.Plain {
		return login
	}
	switch found, err := usersNamed(s, client, []string{name}); {
	case err != nil || len(found) == 0: // Kafka keeps the passwords for PLAIN elsewhere.
		return ""
	case strings.Contains(found[0].mechanisms(), config.ScramSHA256):
		return config.ScramSHA256
	}
	return config.ScramSHA512
}

// changeOrder orders a user's credentials, of which a request can change only one. That of the command's own
// login is last, since its change may close the connection. Otherwise the only one to be kept is first, so
// that the user has a password at any time.
func changeOrder(login, kept string) []kadm.ScramMechanism {
	sha256, sha512 := kadm.ScramSha256, kadm.ScramSha512
	if login == sha256.String() || login != sha512.String() && kept == sha512.String() {
		return []kadm.ScramMechanism{sha512, sha256}
	}
	return []kadm.ScramMechanism{sha256, sha512}
}

// partialFailure wraps err with the mechanisms that already have the new password.
func (u *SetUser) partialFailure(so User, err error) error {
	if len(so.Credentials) == 0 {
		return fmt.Errorf("user %s: %w", quoted(u.Name), err)
	}
	return fmt.Errorf("user %s has the new password for %s only; repeat the command: %w",
		quoted(u.Name), so.mechanisms(), err)
}

// dropCredential removes a credential if there is one.
func dropCredential(s *ops.Session, client *kadm.Client, user string, of kadm.ScramMechanism) error {
	gone := []kadm.DeleteSCRAM{{User: user, Mechanism: of}}
	err := alteredUser(client.AlterUserSCRAMs(s.Context, gone, nil))
	if errors.Is(err, kerr.ResourceNotFound) {
		return nil
	}
	return err
}

// alteredUser returns the error of a request that is about one user.
func alteredUser(answers kadm.AlteredUserSCRAMs, err error) error {
	if err != nil {
		return err
	}
	for _, one := range answers {
		return ops.Refused(one.Err, one.ErrMessage)
	}
	return ops.ErrNoAnswer
}

// DeleteUsers deletes all SCRAM credentials of users.
type DeleteUsers struct {
	Names []string
	Yes   bool // Skip the confirmation.
}

// Run shows the users, asks, and deletes them.
func (d *DeleteUsers) Run(s *ops.Session) error { return s.Perform(d, d.Yes) }

// Plan implements ops.Change.
func (d *DeleteUsers) Plan(s *ops.Session) (*ops.Plan, error) {
	connection, err := clientFor(s, acl.Alter)
	if err != nil {
		return nil, err
	}
	client := kadm.NewClient(connection)
	names, err := storedNames(s, client, d.Names)
	if err != nil {
		return nil, err
	}
	users, err := usersNamed(s, client, names)
	if err != nil {
		return nil, err
	}
	named := ops.Named(names, "user", "users")
	plan := &ops.Plan{
		Question: "Delete " + named + "?", Verb: "Delete", Final: true, State: show.Digest(users),
		Done: named + " was deleted.", Facts: []string{
			"The password is gone, and so are the connections, unless access.disconnect_revoked is off.",
			"Permissions and quotas stay, and count for a new user of the same name.",
			"Roles stay until such a user is created.",
		},
	}
	if shown := slices.Clone(users); !s.JSON {
		plan.Print = func() error { return printUsers(s, shown) }
	}
	if i := slices.IndexFunc(users, func(one User) bool { return s.LoginOf(one.Name) != "" }); i >= 0 {
		own := users[i]
		users = append(slices.Delete(users, i, i+1), own) // Its deletion may close the connection.
		s.Note("Warning: you are logged in as %s. Once that user is deleted, only another administrator "+
			"can create it again.", quoted(own.Name))
	}
	plan.Send = func() error { return deleteUsers(s, client, users) }
	_, err = preview(s, connection, plan, acl.Proposal{DeleteUsers: names})
	return plan, err
}

func deleteUsers(s *ops.Session, client *kadm.Client, users []User) error {
	deleted, problems := []User{}, []error(nil)
	for _, one := range users {
		if err := deleteUser(s, client, one); err != nil {
			problems = append(problems, fmt.Errorf("user %s: %w", quoted(one.Name), err))
			continue
		}
		deleted = append(deleted, one)
	}
	if s.JSON {
		return errors.Join(append(problems, s.Value(deleted))...)
	}
	if len(deleted) > 0 {
		problems = append(problems, s.Line("%s deleted", show.Counted(len(deleted), "user", "users")))
		s.Note("ACLs and quotas stay, and count for a new user of the same name. Roles stay until such a user " +
			"is created: see role remove, acl remove and quota delete.")
	}
	return errors.Join(problems...)
}

func deleteUser(s *ops.Session, client *kadm.Client, one User) error {
	for _, mechanism := range changeOrder(ownCredential(s, client, one.Name), "") {
		if err := dropCredential(s, client, one.Name, mechanism); err != nil {
			return err
		}
	}
	return nil
}
