// Package bucket keeps objects outside the cluster: in a bucket of S3 or of a service that speaks its
// protocol, or in a folder, such as one on NFS. Both kinds keep the promises of [Bucket]:
//
//   - An object is there whole or not at all, and durable when Put returns nil.
//   - An object is never overwritten. S3 is asked for that with If-None-Match; a service that ignores the
//     header does overwrite, so callers also choose names that are used once. A service that answers the
//     header with 501 is asked for the object before each upload.
//   - The receiving side compares what it got with the MD5 of the body. What is read is not checked here: a
//     range has no checksum, so callers bring their own.
//   - After any error of Put but ErrExists the object may be there or not.
//   - An error names the bucket, the operation and the cause in words, and never a secret.
//
// A request to S3 ends when nothing has moved for half a minute, or when it is far too slow for its size. An
// operation on a folder looks at its context between two calls of the system, so a mount that hangs holds its
// caller. Both kinds retry transient failures with back-off (retry.go). A Put that finds its own content
// under the name after such a failure has succeeded.
//
// In a folder an object is written under a name that ends in ".part" and then renamed. A crash leaves such
// files behind. List shows them and Remove takes them, like any object that nothing refers to.
//
// S3 is spoken by minio-go, which knows signatures, regions, the sources of keys and the ways in which
// services differ. The SDK of Amazon does the same with several times the code.
//
// The package knows nothing of segments, clusters or what names mean. Its methods wait for the network or the
// disk: actors call them at their rim. It imports storage/vfs only.
package bucket
