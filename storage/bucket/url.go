package bucket

import (
	"errors"
	"fmt"
	"net/url"
	"path"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/chronik-go/chronik/internal/lazy"
)

// The kinds of bucket at a service, which are the schemes of their URLs.
const (
	SchemeS3     = "s3"     // s3://bucket/prefix
	SchemeGoogle = "gs"     // gs://bucket/prefix
	SchemeAzure  = "azblob" // azblob://account/container/prefix
)

// location is a parsed URL.
type location struct {
	scheme  string // empty for a folder
	account string // the storage account at Azure
	bucket  string // or the container at Azure
	path    string // the prefix without slashes around it, or the folder
}

// SchemeOf returns the Scheme constant of a valid URL, or "" if it names a folder.
func SchemeOf(text string) string {
	at, _ := parseURL(text) // The location is empty after an error.
	return at.scheme
}

// NormalURL returns the URL as the String method of its bucket does.
func NormalURL(text string) (string, error) {
	at, err := parseURL(text)
	if err != nil {
		return "", fmt.Errorf("the URL of the bucket %w", err)
	}
	return at.String(), nil
}

// WithoutAccount returns an endpoint of Azure without the account of the bucket's URL as its path. Emulators
// have the account there, and Azure has it in the host.
func WithoutAccount(endpoint, bucketURL string) string {
	at, _ := parseURL(bucketURL) // The location is empty after an error.
	if host, found := strings.CutSuffix(endpoint, "/"+at.account); found && !strings.HasSuffix(host, "/") {
		return host
	}
	return endpoint
}

// CheckURL tells why text is neither the URL of a bucket at a service, nor file:///path, nor a path. The
// reason is a sentence without its subject and does not quote the text, which may have a password.
func CheckURL(text string) error {
	_, err := parseURL(text)
	return err
}

func parseURL(text string) (location, error) {
	switch {
	case text == "":
		return location{}, errors.New("is empty")
	case !strings.Contains(text, "://"):
		if first, _, _ := strings.Cut(text, "/"); strings.Contains(first, ":") { // s3:/bucket is no folder
			return location{}, errForm
		}
		return location{path: path.Clean(text)}, nil
	}
	address, err := url.Parse(text)
	switch {
	case err != nil:
		return location{}, errForm
	case address.User != nil:
		return location{}, errors.New("has a user or a password; keys have settings of their own")
	case strings.ContainsAny(text, "?#"):
		return location{}, errors.New("has a ? or a #; endpoints, regions and tokens have settings of their own")
	case address.Scheme == SchemeS3 || address.Scheme == SchemeGoogle || address.Scheme == SchemeAzure:
		return parseService(address)
	case address.Scheme == "http" || address.Scheme == "https":
		return location{}, errors.New("is that of a service, which is the endpoint; write " + serviceForms)
	case address.Scheme != "file":
		return location{}, errForm
	case address.Host != "" || address.Path == "":
		return location{}, errors.New("needs three slashes and a path, like file:///mnt/chronik")
	}
	return location{path: path.Clean(address.Path)}, nil
}

const serviceForms = "s3://bucket/prefix, gs://bucket/prefix or azblob://account/container/prefix"

var (
	errForm = errors.New("is not " + serviceForms + ", nor file:///path or a path")
	// azureNames matches the name of a storage account, a slash and the name of a container.
	azureNames = lazy.Regexp(`^[a-z0-9]{3,24}/[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$`)
)

func parseService(address *url.URL) (location, error) {
	if address.Port() != "" {
		return location{}, errors.New("has a port; the URL names the bucket, and a server is the endpoint")
	}
	at := location{scheme: address.Scheme, bucket: address.Host, path: strings.Trim(address.Path, "/")}
	if at.scheme == SchemeAzure {
		at.account = address.Host
		at.bucket, at.path, _ = strings.Cut(at.path, "/")
		if !azureNames().MatchString(at.account + "/" + at.bucket) {
			return location{}, errors.New("is not azblob://account/container/prefix with the names of a storage " +
				"account and a container, which are in lower case and have no dots")
		}
	} else if err := s3utils.CheckValidBucketName(at.bucket); err != nil {
		return location{}, fmt.Errorf("names no bucket: %s", strings.ToLower(err.Error()))
	}
	if at.path != "" && !validName(at.path) {
		return location{}, errors.New("has a prefix with a part that is empty or only dots")
	}
	return at, nil
}

func (l location) String() string {
	switch {
	case l.scheme != "":
		return l.scheme + "://" + path.Join(l.account, l.bucket, l.path)
	case path.IsAbs(l.path):
		return (&url.URL{Scheme: "file", Path: l.path}).String()
	}
	return l.path
}
