package broker

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/memnet"
)

func TestANodeStartsAndReportsAnIssuerWithoutKeys(t *testing.T) {
	provider := httptest.NewServer(http.NotFoundHandler())
	defer provider.Close()
	for jwks, want := range map[string]string{
		"": provider.URL + " has no usable keys",
		filepath.Join(t.TempDir(), "missing.json"): "missing.json",
	} {
		n := startNodeOn(t, memoryDisk(), memnet.New(), func(o *Options) {
			o.Config.OAuth.Issuer, o.Config.OAuth.Audience, o.Config.OAuth.JWKS = provider.URL, "kafka", jwks
		})
		ctx := bounded(t)
		eventually(ctx, t, "the problem "+want, func() bool {
			return strings.Contains(fmt.Sprint(n.status(ctx).Problems), want)
		})
		n.stop()
	}
}
