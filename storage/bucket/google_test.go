package bucket

import (
	"net/http"
	"strings"
	"testing"
)

// asGoogle makes a mock treat uploads as Cloud Storage does: it ignores If-None-Match, has a condition of its
// own, and refuses x-goog headers beside x-amz headers.
func (m *mock) asGoogle() Options {
	m.intercept(func(w http.ResponseWriter, r *http.Request) bool {
		families := map[string]bool{}
		for name := range r.Header {
			families[name[:min(len(name), len("X-Amz"))]] = true
		}
		if families["X-Amz"] && families["X-Goo"] {
			refuse(w, http.StatusBadRequest, "ExcessHeaderValues")
			return true
		}
		if r.Header.Del("If-None-Match"); !families["X-Goo"] {
			return false
		}
		expected := r.Clone(r.Context())
		signForGoogle(expected, mockKey, mockSecret)
		if r.Header.Get("Authorization") != expected.Header.Get("Authorization") {
			refuse(w, http.StatusForbidden, "SignatureDoesNotMatch")
			return true
		}
		r.Header.Set("X-Amz-Content-Sha256", r.Header.Get("X-Goog-Content-Sha256"))
		if r.Header.Get("X-Goog-If-Generation-Match") == "0" {
			r.Header.Set("If-None-Match", "*")
		}
		return false
	})
	options := m.options()
	options.URL, options.Dial = strings.Replace(options.URL, "s3://", "gs://", 1), dialLoopback
	return options
}

// The expected value is that of botocore's V4 signer, with Google's names in the place of Amazon's.
func TestTheSignatureForGoogle(t *testing.T) {
	req, err := http.NewRequest(http.MethodPut, google+"/logs/a%20b%2B%C3%BC", nil)
	must(t, err)
	req.Header = http.Header{
		"Content-Md5": {"1B2M2Y8AsgTpgAmY7PhCfg=="}, "Content-Type": {"application/octet-stream"},
		"X-Goog-Content-Sha256": {"UNSIGNED-PAYLOAD"}, "X-Goog-Date": {"20270101T000000Z"},
		"X-Goog-If-Generation-Match": {"0"},
	}
	signForGoogle(req, mockKey, mockSecret)
	equal(t, req.Header.Get("Authorization"), nil, "GOOG4-HMAC-SHA256 Credential=the-key/20270101/auto/storage/goog4_request, "+
		"SignedHeaders="+googleSigned+", Signature=b6715018355b0a00f70b692a42a8648afce1212884b244b557e3424cb37ddc0a")
}

func TestGoogleNeverGetsTheKeysOfAmazon(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", mockKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", mockSecret)
	_, err := Open(Options{URL: "gs://logs", Dial: dialLoopback})
	says(t, err, "gs://logs", "HMAC key")
}
