package bucket_test

import (
	"context"

	"github.com/chronik-go/chronik/cmd/extensions/agebucket"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

// With encryption, the tests of the contract get the wrapper. Its keyring is kept in another bucket, so that
// they find only their own objects and requests.
func init() {
	if encrypted.KeyFile() == "" {
		return
	}
	bucket.Wrap = func(b bucket.Bucket) (bucket.Bucket, error) {
		apart, err := bucket.Open(bucket.Options{URL: "/", FS: vfs.NewMem()})
		if err != nil {
			return nil, err
		}
		wrapper, err := agebucket.New(apart, archive.KeyOptions{File: encrypted.KeyFile()})
		if err != nil {
			return nil, err
		}
		wrapper.Bucket = b
		return wrapper, wrapper.Create(context.Background())
	}
}
