package bucket

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

func TestAServiceWithoutConditionalWritesKeepsItsObjects(t *testing.T) {
	for _, status := range []int{http.StatusNotImplemented, http.StatusBadRequest} {
		testWithoutConditionalWrites(t, status)
	}
}

func testWithoutConditionalWrites(t *testing.T, status int) {
	inVirtualTime(t, func(t *testing.T, m *mock) {
		var refused atomic.Int32
		m.intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.Header.Get("If-None-Match") == "" {
				return false
			}
			refused.Add(1)
			refuse(w, status, "NotImplemented")
			return true
		})
		b, ctx := m.open(t, m.options()), t.Context()
		for name, content := range map[string]string{"full": "data", "empty": ""} {
			must(t, b.Put(ctx, name, BodyOf([]byte(content))))
			says(t, b.Put(ctx, name, BodyOf([]byte("other"))), ErrExists.Error())
			data, err := b.Read(ctx, name, 10)
			equal(t, string(data), err, content)
		}
		equal(t, refused.Load(), nil, "1")
	})
}

func TestA501ForAnotherReasonLeavesWritesConditional(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, m *mock) {
		m.intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodPut {
				refuse(w, http.StatusNotImplemented, "NotImplemented")
			}
			return r.Method == http.MethodPut
		})
		b := m.open(t, m.options())
		says(t, b.Put(t.Context(), "a", BodyOf(nil)), "501")
		m.intercept(func(_ http.ResponseWriter, r *http.Request) bool {
			equal(t, r.Header.Get("If-None-Match"), nil, "*")
			return false
		})
		must(t, b.Put(t.Context(), "a", BodyOf(nil)))
	})
}

// S3 refuses a GET that has the headers of SSE-S3 or SSE-KMS.
func TestOnlyUploadsAskForEncryption(t *testing.T) {
	const header = "X-Amz-Server-Side-Encryption"
	for _, c := range []struct{ encryption, key, want string }{
		{EncryptionNone, "", "[] []"}, {EncryptionS3, "", "[AES256] []"},
		{EncryptionKMS, "", "[aws:kms] []"}, {EncryptionKMS, "alias/Logs", "[aws:kms] [alias/Logs]"},
	} {
		inVirtualTime(t, func(t *testing.T, m *mock) {
			m.intercept(func(w http.ResponseWriter, r *http.Request) bool {
				want := "[] []"
				if r.Method == http.MethodPut {
					want = c.want
				}
				equal(t, fmt.Sprint(r.Header[header], r.Header[header+"-Aws-Kms-Key-Id"]), nil, want)
				return false
			})
			options := m.options()
			options.Encryption, options.KMSKeyID = c.encryption, c.key
			useEveryCall(t, m.open(t, options), 2)
		})
	}
}

func TestAddressing(t *testing.T) {
	for addressing, host := range map[string]string{
		AddressingAuto: "s3.localhost:9000", AddressingPath: "s3.localhost:9000",
		AddressingVirtualHost: "logs.s3.localhost:9000",
	} {
		inVirtualTime(t, func(t *testing.T, m *mock) {
			m.intercept(func(_ http.ResponseWriter, r *http.Request) bool {
				equal(t, r.Host, nil, host)
				if strings.HasPrefix(r.Host, mockBucket+".") {
					r.URL.Path = "/" + mockBucket + r.URL.Path
				}
				return false
			})
			options := m.options()
			options.Addressing = addressing
			useEveryCall(t, m.open(t, options), 2)
		})
	}
}
