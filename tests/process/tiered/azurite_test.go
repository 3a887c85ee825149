package tiered

import (
	"sync"
	"testing"

	_ "github.com/chronik-go/chronik/cmd/extensions/azure" // The tests look into the bucket too.
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/tests/harness/azurite"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

// service is the server that has the bucket of a test.
type service struct {
	address, path     string // the parts of its endpoint
	accessKey, secret string
}

// bucketURL returns the URL of the bucket, with a slash at its end.
func bucketURL() string {
	if azurite.Wanted() {
		return "azblob://" + azurite.Account + "/" + azurite.Container + "/"
	}
	return "s3://" + bucketName + "/"
}

var azurites sync.Map // by test

// needService returns SeaweedFS, or under "make azure" an Azurite that all sites of the test share.
func needService(t testing.TB) service {
	if !azurite.Wanted() {
		weed.need(t)
		return service{address: weed.address, accessKey: accessKey, secret: weed.secret}
	}
	stored, started := azurites.Load(t)
	if !started {
		stored = azurite.Start(t)
		azurites.Store(t, stored)
	}
	server := stored.(*azurite.Server)
	return service{address: server.Address, path: "/" + azurite.Account, secret: server.Key}
}

// overwrite replaces an object behind the back of the nodes.
func (s *site) overwrite(name string, data []byte) {
	s.t.Helper()
	if !azurite.Wanted() && encrypted.KeyFile() == "" {
		must(s.t, weed.overwrite(bounded(s.t), s.prefix+"/"+name, data))
		return
	}
	must(s.t, s.bucket.Remove(bounded(s.t), name))
	must(s.t, s.bucket.Put(bounded(s.t), name, bucket.BodyOf(data)))
}
