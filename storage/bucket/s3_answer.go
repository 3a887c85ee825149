package bucket

import (
	"bytes"
	"context"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"
)

// A proxy or a load balancer in front of the service has answers of its own, such as a plain 404 while it has
// no route. The library takes that for NoSuchKey, a web page for an empty listing, and any 200 for a finished
// upload. So an answer counts only with what the service puts into it:
//
//	a refusal with 4xx   an XML error with a code; 412 and 416 say enough by their status
//	PUT                  an ETag
//	DELETE               the status 204
//	GET                  Last-Modified, and no web page; an empty object is confirmed by a listing
//	a listing            the XML element of a listing
//
// Every other answer is a transient failure. No HEAD is ever sent, since its refusal has no body.

// maxRefusalBytes bounds what is read of a refusal to find its code.
const maxRefusalBytes = 64 << 10

func errForeign(status int) error {
	return fmt.Errorf("the answer (HTTP %d) does not come from the storage service: a proxy may have no "+
		"route to it, or the endpoint is wrong", status)
}

// vetS3 returns an error unless the head of an answer is the service's own. It leaves the body whole.
func vetS3(req *http.Request, resp *http.Response) error {
	status, isOwn := resp.StatusCode, true
	switch operation := operationOf(req); {
	case status == http.StatusPreconditionFailed, status == http.StatusRequestedRangeNotSatisfiable:
	case transientStatus(status), status/100 != 2 && status/100 != 4:
	case status/100 == 4:
		isOwn = peekCode(resp) != ""
	case operation == operationPut:
		isOwn = resp.Header.Get("ETag") != ""
	case operation == operationDelete:
		isOwn = status == http.StatusNoContent
	case operation == operationGet && !req.URL.Query().Has("location"):
		isPage := strings.HasPrefix(resp.Header.Get("Content-Type"), "text/html")
		isOwn = resp.Header.Get("Last-Modified") != "" && !isPage
	}
	if !isOwn {
		return errForeign(status)
	}
	return nil
}

// peekCode returns the error code in the body of a refusal, or "". The body can still be read afterwards.
func peekCode(resp *http.Response) string {
	var peeked bytes.Buffer
	var refusal minio.ErrorResponse
	err := xml.NewDecoder(io.TeeReader(io.LimitReader(resp.Body, maxRefusalBytes), &peeked)).Decode(&refusal)
	resp.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(&peeked, resp.Body), resp.Body}
	if err != nil {
		return ""
	}
	return refusal.Code
}

// isListing reports whether a page begins like a listing. Amazon names its element ListBucketResult, and some
// other services name it after the operation.
func isListing(page []byte) bool {
	for decoder := xml.NewDecoder(bytes.NewReader(page)); ; {
		token, err := decoder.Token()
		if root, is := token.(xml.StartElement); is || err != nil {
			return strings.HasPrefix(root.Name.Local, "List")
		}
	}
}

// confirmEmpty returns nil if a listing agrees with a GET that has brought no bytes.
func (s *s3) confirmEmpty(ctx context.Context, name string) error {
	options := minio.ListObjectsOptions{Prefix: s.prefix + name, FetchOwner: new(false)}
	for info := range s.client.ListObjectsIter(ctx, s.bucket, options) {
		if info.Err != nil || info.Key == options.Prefix && info.Size == 0 {
			return info.Err
		}
	}
	return errForeign(http.StatusOK)
}
