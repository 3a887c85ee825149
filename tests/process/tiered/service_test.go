package tiered

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
	"github.com/chronik-go/chronik/tests/harness/lab"
)

// The tests of storage/bucket have a mock. What they take S3 for is true of a real server.
func TestRealServerKeepsThePromisesOfABucket(t *testing.T) {
	t.Parallel()
	s, ctx := newSite(t, lab.Options{}), bounded(t)
	b, data := encrypted.Stored(s.bucket), numbered(1, 1<<20)
	const name = "a/b+c %41/x.log"
	must(t, b.Put(ctx, name, bucket.BodyOf(data)))
	must(t, b.Put(ctx, "empty", bucket.BodyOf(nil)))
	part := make([]byte, 1000)
	if must(t, b.ReadAt(ctx, name, part, 5000)); !bytes.Equal(part, data[5000:6000]) {
		t.Error("a range has other bytes")
	}
	changed := bucket.BodyOf(data)
	changed.MD5[0]++
	other := func(url, secret string) bucket.Bucket {
		b, err := bucket.Open(bucket.Options{URL: url, Endpoint: "http://" + weed.address, AccessKey: accessKey, SecretKey: secret})
		must(t, err)
		return b
	}
	for _, c := range []struct {
		err  error
		want string
	}{
		{b.Put(ctx, name, bucket.BodyOf(data[1:])), bucket.ErrExists.Error()},
		{b.Put(ctx, "changed", changed), "checksum"},
		{b.ReadAt(ctx, "changed", part, 0), bucket.ErrMissing.Error()},
		{b.ReadAt(ctx, name, part, int64(len(data))-1), "shorter"},
		{b.ReadAt(ctx, name, part, int64(len(data))), "shorter"},
		{other(s.url(), "another").ReadAt(ctx, name, part, 0), "wrong key"},
		{other("s3://missing", weed.secret).ReadAt(ctx, name, part, 0), "no such bucket"},
	} {
		if c.err == nil || !strings.Contains(c.err.Error(), c.want) {
			t.Errorf("got %v, want %q", c.err, c.want)
		}
	}
	objects, listErr := b.List(ctx, "")
	folders, foldersErr := b.Folders(ctx, "a")
	must(t, errors.Join(listErr, foldersErr, b.Remove(ctx, name), b.Remove(ctx, name)))
	if got, want := fmt.Sprint(objects, folders), "[{"+name+" 1048576} {empty 0}] [b+c %41]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
