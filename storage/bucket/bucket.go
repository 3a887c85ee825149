package bucket

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Bucket is a place for objects. Names are relative to the prefix of its URL and have slashes between their
// parts. All methods may be called from any goroutine. They retry transient failures for ten seconds, so
// callers need no loop of their own.
type Bucket interface {
	// Put stores an object of at most 256 MiB, whole or not at all. It never overwrites: ErrExists.
	Put(ctx context.Context, name string, body Body) error
	// ReadAt fills all of into with the bytes from offset on, by one request. An object that ends before is
	// ErrShort; one that is not there is ErrMissing.
	ReadAt(ctx context.Context, name string, into []byte, offset int64) error
	// Read returns a whole object. One of more than limit bytes is an error; one that is not there is
	// ErrMissing.
	Read(ctx context.Context, name string, limit int64) ([]byte, error)
	// List returns all objects below a folder, at any depth, sorted by name. "" is the top. A folder that is
	// not there is empty.
	List(ctx context.Context, folder string) ([]Object, error)
	// Folders returns the last parts of the names of the folders directly below one, sorted. "" is the top. A
	// folder is there as long as an object is below it.
	Folders(ctx context.Context, folder string) ([]string, error)
	// Remove removes an object. One that is not there is no error.
	Remove(ctx context.Context, name string) error
	// RequireMarker names an object by which a folder is recognised. From then on Put and Remove fail unless
	// the folder holds that object with that content. Without the object, listings outside its directory fail
	// too, and no object there is reported as missing. A service has no mount point, and ignores the call.
	RequireMarker(name string, content []byte)
	// Within returns a view of the bucket whose marker is the existence of a folder, for use while the marker
	// object is lost. "" is the top. RequireMarker with nil as the content does the same for the bucket itself.
	Within(folder string) Bucket
	// String returns the URL, which has no secrets.
	String() string
	// Rest closes the connections that are not in use. The bucket stays usable.
	Rest()
}

// Object is an entry of a listing.
type Object struct {
	Name  string // relative to the prefix, not to the folder that was listed
	Bytes int64
}

// Body is the content of an object that is to be stored: the first Bytes bytes of the reader.
type Body struct {
	io.ReaderAt
	Bytes int64
	// MD5 may be left zero if the reader is in memory. Put then computes the one of what it sends.
	MD5 [md5.Size]byte
	// Overhead is how many of the bytes encryption has added. They do not count against the limit of Put.
	Overhead int64
}

// BodyOf returns the body that consists of data, which it does not copy.
func BodyOf(data []byte) Body {
	return Body{ReaderAt: bytes.NewReader(data), Bytes: int64(len(data)), MD5: md5.Sum(data)}
}

var (
	// ErrExists is wrapped by Put when the name is taken. The object may be that of an earlier Put which
	// returned an error: a caller who needs to know reads it.
	ErrExists = errors.New("the object is there already")
	// ErrMissing is wrapped by ReadAt and Read when the bucket answers and has no such object.
	ErrMissing = errors.New("there is no such object")
	// ErrArchived is wrapped by ReadAt and Read when a lifecycle rule has moved the object to a storage class
	// that serves no reads, such as Glacier or Azure's archive tier. Listings still show the object.
	ErrArchived = errors.New("the object was moved to an archive class, from which it cannot be read")
	// ErrShort is wrapped by ReadAt when the object ends before the range does.
	ErrShort = errors.New("the object is shorter")
)

// Options holds the location and the credentials of a bucket. A folder needs only URL.
type Options struct {
	URL      string // with one of the Scheme constants, file:///path, or a path
	Endpoint string // http(s)://host[:port]; empty: Amazon, Google or Azure, by the URL
	Region   string // empty: AWS_REGION, else Amazon is asked, and other services get us-east-1

	// Without these the keys of S3 come from the AWS_* environment, else from the shared credentials file.
	// Google needs both. Azure takes the account key as SecretKey, or SASToken, or the AZURE_* environment.
	AccessKey, SecretKey, SASToken string

	CA   string // PEM file with authorities that are trusted besides those of the system
	Role bool   // fall back to the credentials of the machine's or the pod's IAM role or managed identity
	FS   vfs.FS // of a folder; nil: the real one

	Addressing string // one of the Addressing constants; empty: AddressingAuto
	Encryption string // one of the Encryption constants; empty: EncryptionNone
	KMSKeyID   string // id, alias or ARN of the key for EncryptionKMS; empty: the service's default key

	// Dial opens a connection to the service, below TLS. The default is TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// Count, if set, is called once for each HTTP request or operation on a folder, from any goroutine, with
	// "get", "put", "list" or "delete" and the bytes of objects that were moved. ErrMissing and ErrExists are
	// passed on as such, since they need not be failures.
	Count func(operation string, bytes int64, err error)
}

// The values of Options.Addressing.
const (
	AddressingAuto        = "auto"         // virtual-host at Amazon, Google and Alibaba, and path elsewhere
	AddressingPath        = "path"         // https://endpoint/bucket/object
	AddressingVirtualHost = "virtual-host" // https://bucket.endpoint/object
)

// The values of Options.Encryption, which is the server-side encryption that uploads ask for.
const (
	EncryptionNone = "none" // the default of the bucket applies
	EncryptionS3   = "sse-s3"
	EncryptionKMS  = "sse-kms"
)

// The operations of Options.Count.
const (
	operationGet    = "get"
	operationPut    = "put"
	operationList   = "list"
	operationDelete = "delete"
)

const (
	// maxObjectBytes bounds an object, which is uploaded in one request. Multipart upload was rejected: the
	// remains of an interrupted one cost money and appear in no listing.
	maxObjectBytes = 256 << 20
	// maxStoredBytes leaves room for Body.Overhead.
	maxStoredBytes = maxObjectBytes + 1<<20
	// maxListed bounds the memory of a listing to about a gigabyte; a longer one is an error.
	maxListed = 5_000_000
)

// Open returns the bucket that options describe. It touches neither the network nor the folder, so a bucket
// that is away does not keep a node from starting.
func Open(options Options) (Bucket, error) {
	at, err := parseURL(options.URL)
	if err != nil {
		return nil, fmt.Errorf("the URL of the bucket %w", err)
	}
	if options.Count == nil {
		options.Count = func(string, int64, error) {}
	}
	var opened store
	switch at.scheme {
	case SchemeS3:
		opened, err = newS3(at, options)
	case SchemeGoogle:
		opened, err = newGoogle(at, options)
	case SchemeAzure:
		opened, err = newAzure(at, options)
	default:
		opened = newFolder(at.path, options)
	}
	if err != nil {
		return nil, fmt.Errorf("bucket %s: %w", at, err)
	}
	return checked{opened, at.String()}, nil
}

// store is a kind of bucket. It gets valid arguments, and its errors say only the cause.
type store interface {
	put(ctx context.Context, name string, body Body) (attempts int, err error)
	readAt(ctx context.Context, name string, into []byte, offset int64) error
	read(ctx context.Context, name string, limit int64) ([]byte, error)
	list(ctx context.Context, folder string) ([]Object, error)
	folders(ctx context.Context, folder string) ([]string, error)
	remove(ctx context.Context, name string) error
	requireMarker(m *marker)
	withMarker(m *marker) store
	rest()
}

var (
	errName     = errors.New("a part of the name is empty or only dots")
	errTooMany  = permanentError{fmt.Errorf("there are more than %d entries", maxListed)}
	errConflict = errors.New("somebody else is storing an object of that name")
)

func validName(name string) bool { return name != "." && fs.ValidPath(name) }

func errShort(end int64) error {
	return permanentError{fmt.Errorf("%w than the %d bytes that it should have at least", ErrShort, end)}
}

func errLarge(bytes, limit int64) error {
	return fmt.Errorf("the object has %d bytes, the limit is %d", bytes, limit)
}
