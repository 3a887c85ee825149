package bucket

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"time"
)

// Google Cloud Storage serves reads, listings and removals as S3 does, but ignores If-None-Match on an
// upload. Its own condition is an x-goog header, which it refuses beside the x-amz headers of an S3
// signature. So an upload is signed again, by Google's variant of that signature, which minio-go lacks.

const (
	google       = "https://storage.googleapis.com"
	googleRegion = "auto"
	// googleSigned lists the signed headers of an upload, in the order of their names.
	googleSigned = "content-md5;content-type;host;x-goog-content-sha256;x-goog-date;x-goog-if-generation-match"
)

func newGoogle(at location, options Options) (*s3, error) {
	if options.AccessKey == "" || options.SecretKey == "" { // The keys in the environment are those of Amazon.
		return nil, errors.New("an HMAC key of Google is needed in remote.access_key and remote.secret_key")
	}
	options.Endpoint = cmp.Or(options.Endpoint, google)
	options.Region, options.Addressing = googleRegion, AddressingPath
	s, err := newS3(at, options)
	if err != nil {
		return nil, err
	}
	s.transport.sign = func(req *http.Request) *http.Request {
		if req.Method != http.MethodPut {
			return req
		}
		req = req.Clone(req.Context())
		maps.DeleteFunc(req.Header, func(name string, _ []string) bool {
			return strings.HasPrefix(name, "X-Amz-") || name == "If-None-Match"
		})
		req.Header.Set("X-Goog-If-Generation-Match", "0") // No live object has the name.
		req.Header.Set("X-Goog-Content-Sha256", "UNSIGNED-PAYLOAD")
		req.Header.Set("X-Goog-Date", time.Now().UTC().Format("20060102T150405Z"))
		signForGoogle(req, options.AccessKey, options.SecretKey)
		return req
	}
	return s, nil
}

// signForGoogle gives an upload the V4 signature of Cloud Storage.
func signForGoogle(req *http.Request, accessKey, secretKey string) {
	canonical := req.Method + "\n" + req.URL.EscapedPath() + "\n\n"
	for name := range strings.SplitSeq(googleSigned, ";") {
		value := req.Header.Get(name)
		if name == "host" {
			value = cmp.Or(req.Host, req.URL.Host)
		}
		canonical += name + ":" + value + "\n"
	}
	canonical += "\n" + googleSigned + "\n" + req.Header.Get("X-Goog-Content-Sha256")
	const algorithm = "GOOG4-HMAC-SHA256"
	date := req.Header.Get("X-Goog-Date")
	scope := date[:len("20060102")] + "/" + googleRegion + "/storage/goog4_request"
	text := fmt.Sprintf("%s\n%s\n%s\n%x", algorithm, date, scope, sha256.Sum256([]byte(canonical)))
	sum := []byte("GOOG4" + secretKey)
	for _, part := range append(strings.Split(scope, "/"), text) { // Each result is the key of the next step.
		mac := hmac.New(sha256.New, sum)
		mac.Write([]byte(part))
		sum = mac.Sum(nil)
	}
	req.Header.Set("Authorization", fmt.Sprintf("%s Credential=%s/%s, SignedHeaders=%s, Signature=%x",
		algorithm, accessKey, scope, googleSigned, sum))
}
