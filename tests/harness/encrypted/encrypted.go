package encrypted

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/chronik-go/chronik/cmd/extensions/agebucket"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
)

// KeyFile returns the value for remote.age_key_file, which is empty unless the suites run with encryption.
func KeyFile() string { return os.Getenv("CHRONIKTEST_AGE_KEY_FILE") }

// View returns what nodes see of a bucket that they have written to.
func View(b bucket.Bucket) bucket.Bucket {
	if KeyFile() == "" {
		return b
	}
	view, err := agebucket.New(b, archive.KeyOptions{File: KeyFile()})
	if err != nil {
		panic(err)
	}
	return view
}

// Stored returns the bucket below one from View.
func Stored(b bucket.Bucket) bucket.Bucket {
	if view, is := b.(*agebucket.Bucket); is {
		return view.Bucket
	}
	return b
}

// Prefix is archive.NewPrefix for a bucket from View.
func Prefix(b bucket.Bucket, cluster func() string) *archive.Prefix {
	prefix := archive.NewPrefix(Stored(b), cluster, nil)
	if err := prefix.UseKeys(archive.KeyOptions{File: KeyFile()}); err != nil {
		panic(err)
	}
	return prefix
}

// ReadFile returns the plain content of the object that a file below the folder of a bucket is.
func ReadFile(folder, path string) ([]byte, error) {
	b, err := bucket.Open(bucket.Options{URL: folder})
	if err != nil {
		return nil, err
	}
	return View(b).Read(context.Background(), strings.TrimPrefix(path, folder+"/"), 1<<30)
}

// WriteFile replaces such an object with what a node would store for data.
func WriteFile(folder, path string, data []byte) error {
	b, err := bucket.Open(bucket.Options{URL: folder})
	if err != nil {
		return err
	}
	ctx, name := context.Background(), strings.TrimPrefix(path, folder+"/")
	return errors.Join(b.Remove(ctx, name), View(b).Put(ctx, name, bucket.BodyOf(data)))
}
