package bucket

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/chronik-go/chronik/internal/serveronly"
)

// Azure makes the client for a storage account. It sends no request.
var Azure serveronly.Slot[func(AzureOptions) (AzureClient, error)]

// AzureOptions says how the requests to a storage account are authorised and sent.
type AzureOptions struct {
	Account string
	Key     string // the account key, if there is one
	SAS     bool   // the URLs carry a shared access signature
	Role    bool   // the managed identity may be used
	TLS     bool   // the URLs begin with https

	// Send sends a request to the account once. It returns a refusal as an error.
	Send func(*http.Request) (*http.Response, error)
	// Tokens is for the requests that get a token. The client may change it.
	Tokens *http.Transport
}

// AzureClient builds and authorises requests. It makes one attempt, and passes on the errors of Send.
type AzureClient interface {
	// Put stores a block blob unless the URL has one.
	Put(ctx context.Context, url string, body Body) error
	// Get asks for count bytes from offset on, or with a count of 0 for all. The caller closes the body.
	Get(ctx context.Context, url string, offset, count int64) (*http.Response, error)
	Delete(ctx context.Context, url string) error
}

// azure keeps objects as block blobs in a container of Azure Blob Storage.
type azure struct {
	service
	client    AzureClient
	container string     // its URL
	sas       url.Values // the query that each URL has
}

func newAzure(at location, options Options) (*azure, error) {
	newClient, err := Azure.Get("a remote.url that begins with azblob://")
	if err != nil {
		return nil, err
	}
	account := strings.TrimSuffix(cmp.Or(options.Endpoint, "https://"+at.account+".blob.core.windows.net"), "/")
	endpoint, err := parseEndpoint(WithoutAccount(account, options.URL))
	if err != nil {
		return nil, err
	}
	sas, err := url.ParseQuery(strings.TrimPrefix(strings.TrimSpace(options.SASToken), "?"))
	if options.SASToken != "" && (err != nil || !sas.Has("sv") || !sas.Has("sig")) { // err may quote the token.
		return nil, errors.New("remote.sas_token is not the query of a shared access signature, with sv and sig")
	}
	if len(sas) > 0 && endpoint.Scheme != "https" && !isLoopback(endpoint.Hostname()) {
		return nil, errors.New("remote.sas_token is sent only to a remote.endpoint with https:// or on " +
			"loopback, since whoever sees it can use it")
	}
	trust, err := tlsConfigOf(options.CA)
	if err != nil {
		return nil, err
	}
	secrets := []string{options.SecretKey, sas.Get("sig"), url.QueryEscape(sas.Get("sig"))}
	a := &azure{
		service:   service{newTransport(trust, options, vetAzure), slashed(at.path), secrets},
		container: account + "/" + at.bucket, sas: sas,
	}
	a.client, err = newClient(AzureOptions{
		Account: at.account, Key: options.SecretKey, SAS: len(sas) > 0, Role: options.Role,
		TLS: endpoint.Scheme == "https", Send: a.send, Tokens: a.transport.next.Clone(),
	})
	return a, err
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

func (a *azure) withMarker(*marker) store { return a }

// blobURL returns the URL of an object, which is a secret if it has a query.
func (a *azure) blobURL(name string) string {
	query := s3utils.QueryEncode(a.sas)
	return strings.TrimSuffix(a.container+"/"+s3utils.EncodePath(a.prefix+name)+"?"+query, "?")
}

// try sends a request with retries, and returns the cause of its failure in words.
func (a *azure) try(ctx context.Context, request func() error) error {
	if err := retry(ctx, transientRequest, request); err != nil {
		return withContextError(ctx, a.explain(err))
	}
	return nil
}

func (a *azure) put(ctx context.Context, name string, body Body) (attempts int, err error) {
	err = a.try(ctx, func() error {
		attempts++
		return a.client.Put(ctx, a.blobURL(name), body)
	})
	return attempts, err
}

// get sends a GET with retries, which include the reading of the answer.
func (a *azure) get(
	ctx context.Context, url string, offset, count int64, read func(*http.Response) error,
) error {
	return a.try(ctx, func() error {
		resp, err := a.client.Get(ctx, url, offset, count)
		if outOfRange(err) {
			return errShort(offset + count)
		} else if err != nil {
			return err
		}
		defer resp.Body.Close()
		if resp.Header.Get("X-Ms-Resource-Type") == azureDirectory {
			return ErrMissing
		}
		return read(resp)
	})
}

func (a *azure) readAt(ctx context.Context, name string, into []byte, offset int64) error {
	return a.get(ctx, a.blobURL(name), offset, int64(len(into)), func(resp *http.Response) error {
		return fillRange(into, offset, resp.Body, resp.ContentLength, resp.Header)
	})
}

func (a *azure) read(ctx context.Context, name string, limit int64) (data []byte, err error) {
	err = a.get(ctx, a.blobURL(name), 0, 0, func(resp *http.Response) (err error) {
		data, err = readWhole(resp.Body, resp.ContentLength, limit)
		return err
	})
	return data, err
}

func (a *azure) remove(ctx context.Context, name string) error {
	err := a.try(ctx, func() error { return a.client.Delete(ctx, a.blobURL(name)) })
	if errors.Is(err, ErrMissing) {
		return nil
	}
	return err
}
