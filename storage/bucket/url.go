package bucket

import (
	"errors"
	"fmt"
	"net/url"
	"path"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// location is a parsed URL.
type location struct {
	bucket string // empty for a folder
	path   string // the prefix without slashes around it, or the folder
}

// CheckURL tells why text is not the URL of a bucket: s3://bucket/prefix, file:///path, or a path. The reason
// is a sentence without its subject and does not quote the text, which may have a password.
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
		return location{}, errors.New("has a ? or a #; the endpoint and the region have settings of their own")
	case address.Scheme == "s3":
		return parseS3(address)
	case address.Scheme == "http" || address.Scheme == "https":
		return location{}, errors.New("is that of a service, which is the endpoint; write s3://bucket/prefix")
	case address.Scheme != "file":
		return location{}, errForm
	case address.Host != "" || address.Path == "":
		return location{}, errors.New("needs three slashes and a path, like file:///mnt/chronik")
	}
	return location{path: path.Clean(address.Path)}, nil
}

var errForm = errors.New("is not s3://bucket/prefix, file:///path or a path")

func parseS3(address *url.URL) (location, error) {
	if address.Port() != "" {
		return location{}, errors.New("has a port; s3:// is followed by the bucket, and a server is the endpoint")
	}
	if err := s3utils.CheckValidBucketName(address.Host); err != nil {
		return location{}, fmt.Errorf("names no bucket: %s", strings.ToLower(err.Error()))
	}
	prefix := strings.Trim(address.Path, "/")
	if prefix != "" && !validName(prefix) {
		return location{}, errors.New("has a prefix with a part that is empty or only dots")
	}
	return location{bucket: address.Host, path: prefix}, nil
}

func (l location) String() string {
	switch {
	case l.bucket != "":
		return "s3://" + path.Join(l.bucket, l.path)
	case path.IsAbs(l.path):
		return (&url.URL{Scheme: "file", Path: l.path}).String()
	}
	return l.path
}
