package restore

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/memnet"
	objects "github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	serviceAddress = "127.0.0.1:9000" // It is on a network in memory.
	serviceBucket  = "records"
)

// service serves the folder of a bucket by the protocol of S3, so that the nodes use their S3 client.
type service struct {
	http.Server
	network *memnet.Network
	folder  objects.Bucket
}

func (b *bucket) startService(ctx context.Context) {
	folder, err := objects.Open(objects.Options{URL: "/", FS: vfs.NewFaulty(b.files, b.inject)})
	must(err)
	b.service = &service{Server: http.Server{Handler: b}, network: memnet.New(), folder: folder}
	listener, err := b.service.network.Listen(ctx, "tcp", serviceAddress)
	must(err)
	go b.service.Serve(listener)
}

func (b *bucket) stopService() error {
	if b.service == nil {
		return nil
	}
	return b.service.Close()
}

// url returns the value of remote.url.
func (b *bucket) url() string {
	if b.service == nil {
		return mountPoint
	}
	return "s3://" + serviceBucket
}

// connect points the nodes of a cluster at the service, if there is one.
func (b *bucket) connect(c *cluster) {
	if b.service == nil {
		return
	}
	for _, n := range c.Nodes {
		r := &n.Config.Remote
		r.URL, r.Endpoint, r.Region = b.url(), "http://"+serviceAddress, "us-east-1"
		r.AccessKey, r.SecretKey = "the-key", "the-secret"
		n.DialBucket = func(ctx context.Context, network, _ string) (net.Conn, error) {
			return b.service.network.DialContext(ctx, network, serviceAddress)
		}
	}
}

// bareStatus returns the status with which the proxy answers a request by itself, or 0.
func (b *bucket) bareStatus(op vfs.Op) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fault.bare == 0 || !b.hits(op) {
		return 0
	}
	return b.fault.bare
}

// ServeHTTP is the proxy in front of the service.
func (b *bucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	kinds := map[string]vfs.OpKind{"GET": vfs.OpRead, "PUT": vfs.OpWrite, "DELETE": vfs.OpRemove}
	op := vfs.Op{Kind: kinds[r.Method], Name: strings.TrimPrefix(r.URL.Path, "/"+serviceBucket)}
	if query := r.URL.Query(); query.Has("list-type") {
		op = vfs.Op{Kind: vfs.OpList, Name: "/" + query.Get("prefix")}
	}
	if status := b.bareStatus(op); status != 0 {
		w.WriteHeader(status)
		return
	}
	switch err := b.service.answer(w, r, op, body); {
	case err == nil:
	case errors.Is(err, objects.ErrMissing):
		refuse(w, http.StatusNotFound, "NoSuchKey", err)
	case errors.Is(err, objects.ErrExists):
		refuse(w, http.StatusPreconditionFailed, "PreconditionFailed", err)
	case errors.Is(err, objects.ErrShort):
		refuse(w, http.StatusRequestedRangeNotSatisfiable, "InvalidRange", err)
	case isInjected(err):
		refuse(w, http.StatusInsufficientStorage, "StorageFailure", errInjected)
	default:
		refuse(w, http.StatusInternalServerError, "InternalError", err)
	}
}

func refuse(w http.ResponseWriter, status int, code string, cause error) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%v</Message></Error>", code, cause)
}

func (s *service) answer(w http.ResponseWriter, r *http.Request, op vfs.Op, body []byte) (err error) {
	ctx, name, status := r.Context(), op.Name[1:], http.StatusOK
	var data []byte
	var first, last int64
	switch _, noRange := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-%d", &first, &last); {
	case op.Kind == vfs.OpList:
		data, err = s.list(ctx, name, r.URL.Query().Get("delimiter") != "")
	case op.Kind == vfs.OpWrite:
		err = s.folder.Put(ctx, name, objects.BodyOf(body))
	case op.Kind == vfs.OpRemove:
		status, err = http.StatusNoContent, s.folder.Remove(ctx, name)
	case noRange != nil:
		data, err = s.folder.Read(ctx, name, 1<<30)
	default:
		status, data = http.StatusPartialContent, make([]byte, last+1-first)
		err = s.folder.ReadAt(ctx, name, data, first)
		w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/*", first, last))
	}
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("ETag", `"1"`)
	w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
	w.WriteHeader(status)
	_, _ = w.Write(data) // The client notices.
	return nil
}

// list returns the only page of a listing.
func (s *service) list(ctx context.Context, prefix string, delimited bool) ([]byte, error) {
	type entry struct {
		Key, Prefix string `xml:",omitempty"`
		Size        int64
	}
	var page struct {
		XMLName                  xml.Name `xml:"ListBucketResult"`
		Contents, CommonPrefixes []entry
	}
	folder, _ := path.Split(prefix)
	all, err := s.folder.List(ctx, folder)
	if err != nil {
		return nil, err
	}
	for _, object := range all {
		rest, matches := strings.CutPrefix(object.Name, prefix)
		switch below, _, deeper := strings.Cut(rest, "/"); {
		case !matches || strings.HasSuffix(rest, ".part"):
		case deeper && delimited:
			page.CommonPrefixes = append(page.CommonPrefixes, entry{Prefix: prefix + below + "/"})
		default:
			page.Contents = append(page.Contents, entry{Key: object.Name, Size: object.Bytes})
		}
	}
	return xml.Marshal(page)
}
