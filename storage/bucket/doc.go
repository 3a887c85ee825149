// Package bucket is the client for object storage: a bucket of S3, of an S3-compatible service or of Google
// Cloud Storage, a container of Azure Blob Storage, or a folder, such as an NFS mount. All kinds give
// the guarantees of [Bucket]:
//
//   - An object is there whole or not at all, and durable when Put returns nil.
//   - An object is never overwritten. S3 is asked for that with If-None-Match; a service that ignores the
//     header does overwrite, so callers also choose names that are used once. A service that answers the
//     header with NotImplemented is asked for the object before each upload. Azure honours the header,
//     and Google gets its own condition (google.go).
//   - Only the service's own answer says that an object is missing, empty, stored or removed (s3_answer.go
//     and azure_answer.go).
//   - The receiving side compares what it got with the MD5 of the body. What is read is not checked here: a
//     range has no checksum, so callers bring their own.
//   - After any error of Put but ErrExists the object may be there or not.
//   - An error names the bucket, the operation and the cause in words, and never a secret.
//
// A request times out when no byte has moved for half a minute, or when it is far too slow for its size.
// An operation on a folder checks its context only between system calls, so a hung mount blocks its caller.
// All kinds retry transient failures with back-off (retry.go). A retried Put that finds its own content
// under the name has succeeded.
//
// In a folder an object is written under a name that ends in ".part" and then renamed. A crash leaves such
// files behind. List shows them and Remove takes them, like any object that nothing refers to.
//
// The S3 client is minio-go, which handles signatures, regions, credential providers and the differences
// between services. The AWS SDK does the same with several times the code. The Azure SDK is linked into
// chronik-server alone, and reaches this package through [Azure].
//
// The package knows nothing about segments, clusters or the meaning of names. Its methods block on the
// network or the disk, so actors call them from background tasks. Of the storage packages it imports only
// vfs.
//
// This package is not part of the supported API.
package bucket
