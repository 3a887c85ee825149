package policy

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

// Clusters have stored documents like the golden file, so it must stay readable.
func TestTheStoredDocument(t *testing.T) {
	lines := secured.With(file{
		retentionTime: "30d", keyBucket: "/private/bucket", "admin.api_key": "private-key",
	}, settingfiles.Issuer("/private/keys"))
	c := newCluster(t, lines, lines)
	c.views[1].Hear(func(heard *Heard) { heard.Bucket = BucketOwned })
	c.change(Change{Key: "audit.topic", Value: "true"})
	c.start(2, bare)
	golden, err := os.ReadFile("testdata/version1.json")
	var want bytes.Buffer
	if err = errors.Join(err, json.Compact(&want, golden)); err != nil {
		t.Fatal(err)
	}
	if got := c.image.Policy()[image.PolicyDocument]; got != want.String() {
		t.Errorf("got\n%s\nwant\n%s", got, &want)
	}
	if p, err := decode(image.Configs{image.PolicyDocument: string(golden)}); err != nil || p.encode() != want.String() {
		t.Errorf("the golden file is read as %+v, %v", p, err)
	}
}

func TestNoSecretOrPathIsStored(t *testing.T) {
	c := newCluster(t, featured.With(secured, file{
		"remote.secret_key": "private", "access.first_user": "ann:private", "peer_secret": "private-to-the-nodes",
	}))
	if stored := fmt.Sprint(c.image.Policy()); strings.Contains(stored, "private") {
		t.Error(stored)
	}
}

func TestAnUnreadableDocumentStopsTheNodeAndDeletesNothing(t *testing.T) {
	for document, want := range map[string]string{`{"version":2}`: "upgrade this node", "{": "cannot be read"} {
		c := newCluster(t, nil)
		c.submit(controller.AlterConfig{Broker: image.PolicyBroker, Replace: true, Changes: []controller.Change{
			{Name: image.PolicyRevision, Value: "2"}, {Name: image.PolicyDocument, Value: document},
		}})
		contains(t, c.state(1).Err, want)
		if c.applies(retentionTime, "unlimited"); c.state(1).Unstored {
			t.Error("the node would overwrite the document")
		}
	}
}
