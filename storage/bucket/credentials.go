package bucket

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

// roleTime bounds one request for the keys of a role.
const roleTime = 10 * time.Second

// credentialsOf returns the source of the keys that sign requests.
func credentialsOf(options Options) (*credentials.Credentials, error) {
	switch {
	case (options.AccessKey == "") != (options.SecretKey == ""):
		return nil, errors.New("an access key and a secret key go together, and only one is given")
	case options.AccessKey != "":
		return credentials.NewStaticV4(options.AccessKey, options.SecretKey, ""), nil
	}
	chain := &providerChain{}
	if options.Role { // only when asked: elsewhere than at Amazon, nobody knows who answers at that address
		chain.role = &credentials.IAM{Client: &http.Client{Transport: tlspolicy.Transport(), Timeout: roleTime}}
	}
	return credentials.New(chain), nil
}

// providerChain takes keys from the environment, the shared credentials file or the role, in this order. The
// chain of minio-go drops the errors of its providers and goes on unsigned. This one is anonymous only if no
// provider is set up at all, as for a service without authentication. Credentials serialises the calls.
type providerChain struct {
	environment credentials.EnvAWS
	file        credentials.FileAWSCredentials
	role        *credentials.IAM     // nil unless Options.Role is set
	current     credentials.Provider // the provider of the last keys; nil if there never were any
}

func (p *providerChain) IsExpired() bool { return p.current == nil || p.current.IsExpired() }

func (p *providerChain) Retrieve() (credentials.Value, error) { return p.RetrieveWithCredContext(nil) }

func (p *providerChain) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	keys, _ := p.environment.Retrieve() // reading the environment cannot fail
	switch {
	case complete(keys):
		p.current = &p.environment
		return keys, nil
	case keys.AccessKeyID != "" || keys.SecretAccessKey != "":
		return keys, permanentError{errors.New("of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY only one is set")}
	}
	keys, err := p.file.RetrieveWithCredContext(cc)
	switch {
	case err == nil && complete(keys):
		p.current = &p.file
		return keys, nil
	case err != nil && !noProfile(err):
		return keys, fileError(err)
	case p.role != nil:
		return p.roleKeys(cc)
	case p.current != nil || fileIsExpected():
		return keys, fileError(cmp.Or(err, errors.New("the profile has no keys")))
	}
	return credentials.Value{SignerType: credentials.SignatureAnonymous}, nil
}

func complete(keys credentials.Value) bool {
	return keys.AccessKeyID != "" && keys.SecretAccessKey != ""
}

// roleError is a failure to get the keys of the role. It is transient, since metadata services throttle. It
// does not unwrap, so that it is not taken for a failure of the bucket's own service.
type roleError struct{ cause error }

func (e roleError) Error() string {
	return "get the credentials of the role: " + redact.Text(e.cause.Error())
}

func (p *providerChain) roleKeys(cc *credentials.CredContext) (credentials.Value, error) {
	keys, err := p.role.RetrieveWithCredContext(cc)
	if err != nil || !complete(keys) {
		p.current = nil
		return keys, roleError{cmp.Or(err, errors.New("the answer has no keys"))}
	}
	p.current = p.role
	return keys, nil
}

// sharedFile returns the path of a file of the AWS tools, which an environment variable may override.
func sharedFile(variable, name string) string {
	return cmp.Or(os.Getenv(variable), filepath.Join(cmp.Or(os.Getenv("HOME"), "~"), ".aws", name))
}

func credentialsFile() string { return sharedFile("AWS_SHARED_CREDENTIALS_FILE", "credentials") }

func fileExists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// fileIsExpected reports whether the operator means the keys to come from the credentials file.
func fileIsExpected() bool {
	return os.Getenv("AWS_SHARED_CREDENTIALS_FILE") != "" || os.Getenv("AWS_PROFILE") != "" ||
		fileExists(credentialsFile())
}

// noProfile reports whether err says no more than that the default profile is not set up. That includes a
// home directory that is unset or closed to the process, as under systemd's ProtectHome.
func noProfile(err error) bool {
	switch {
	case os.Getenv("AWS_PROFILE") != "":
		return false
	case os.Getenv("AWS_SHARED_CREDENTIALS_FILE") != "" && errors.Is(err, fs.ErrPermission):
		return false
	case err.Error() == `section "default" does not exist`: // the INI parser has no type for this error
		return true
	}
	return !fileExists(credentialsFile()) && !fileExists(sharedFile("AWS_CONFIG_FILE", "config"))
}

// quotedLine matches the errors of the INI parser that go on with a line of the file, which may be a secret.
var quotedLine = lazy.Regexp(`(?s)(delimiter not found|empty key name|unclosed section|key quote).*`)

func fileError(cause error) error {
	return permanentError{fmt.Errorf("read profile %s from the credentials file %s and the AWS config file: %s",
		cmp.Or(os.Getenv("AWS_PROFILE"), "default"), credentialsFile(),
		quotedLine().ReplaceAllString(cause.Error(), "$1"))}
}
