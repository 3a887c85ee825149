package bucket

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/encrypt"

	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

const (
	amazon        = "https://s3.amazonaws.com"
	defaultRegion = "us-east-1" // which services without regions expect
)

func newS3(at location, options Options) (*s3, error) {
	endpoint, err := parseEndpoint(cmp.Or(options.Endpoint, amazon))
	if err != nil {
		return nil, err
	}
	keys, err := credentialsOf(options)
	if err != nil {
		return nil, err
	}
	trust, err := tlsConfigOf(options.CA)
	if err != nil {
		return nil, err
	}
	lookup, known := lookups[cmp.Or(options.Addressing, AddressingAuto)]
	if !known {
		return nil, fmt.Errorf("the addressing %q is unknown", options.Addressing)
	}
	encryption, err := encryptionOf(options)
	if err != nil {
		return nil, err
	}
	region := cmp.Or(options.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	if region == "" && !strings.HasSuffix(endpoint.Hostname(), ".amazonaws.com") {
		region = defaultRegion
	}
	watched := newTransport(trust, options, vetS3)
	client, err := minio.NewCore(endpoint.Host, &minio.Options{
		Creds: keys, Secure: endpoint.Scheme == "https", Region: region, Transport: watched,
		BucketLookup: lookup,
		MaxRetries:   1, // counts the first attempt; the library would not repeat an answer that is cut
	})
	if err != nil {
		return nil, fmt.Errorf("the endpoint: %w", err)
	}
	secrets := []string{options.SecretKey, os.Getenv("AWS_SECRET_ACCESS_KEY"), os.Getenv("AWS_SESSION_TOKEN")}
	return &s3{
		service: service{watched, slashed(at.path), secrets},
		client:  *client, bucket: at.bucket, keys: keys, encryption: encryption,
	}, nil
}

// parseEndpoint does not quote a wrong text, which may have a password.
func parseEndpoint(text string) (*url.URL, error) {
	address, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil || address.Host == "" || address.Scheme != "http" && address.Scheme != "https" {
		return nil, errors.New("the endpoint is no URL like https://s3.example.com:9000")
	}
	if address.User != nil || address.Path != "" || address.RawQuery != "" {
		return nil, errors.New("the endpoint has more than a scheme, a host and a port")
	}
	return address, nil
}

var lookups = map[string]minio.BucketLookupType{
	AddressingAuto:        minio.BucketLookupAuto,
	AddressingPath:        minio.BucketLookupPath,
	AddressingVirtualHost: minio.BucketLookupDNS,
}

// encryptionOf returns the server-side encryption that uploads ask for, or nil.
func encryptionOf(options Options) (encrypt.ServerSide, error) {
	switch options.Encryption {
	case "", EncryptionNone:
		return nil, nil
	case EncryptionS3:
		return encrypt.NewSSE(), nil
	case EncryptionKMS:
		return encrypt.NewSSEKMS(options.KMSKeyID, nil)
	}
	return nil, fmt.Errorf("the encryption %q is unknown", options.Encryption)
}

func tlsConfigOf(file string) (*tls.Config, error) {
	trust := tlspolicy.New()
	if file == "" {
		return trust, nil
	}
	roots, err := pemfile.SystemPoolWith(file)
	if err != nil {
		return nil, fmt.Errorf("read the authorities: %w", err)
	}
	trust.RootCAs = roots
	return trust, nil
}
