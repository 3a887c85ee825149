package azure

import (
	"context"
	"errors"
	"io"
	"maps"
	"net/http"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"

	"github.com/chronik-go/chronik/storage/bucket"
)

func init() { bucket.Azure.Fill(newClient) }

// client implements bucket.AzureClient. It returns the SDK's client for a URL.
type client func(url string) (*blockblob.Client, error)

func newClient(account bucket.AzureOptions) (bucket.AzureClient, error) {
	options := &blockblob.ClientOptions{ClientOptions: oneAttempt(sender(account.Send))}
	options.PerCallPolicies = []policy.Policy{apiVersion("2023-11-03")}
	switch {
	case account.Key != "":
		key, err := blob.NewSharedKeyCredential(account.Account, account.Key)
		if err != nil {
			return nil, errors.New("remote.secret_key is not the key of a storage account, which is in Base64")
		}
		return client(func(url string) (*blockblob.Client, error) {
			return blockblob.NewClientWithSharedKeyCredential(url, key, options)
		}), nil
	case account.SAS:
		return client(func(url string) (*blockblob.Client, error) {
			return blockblob.NewClientWithNoCredential(url, options)
		}), nil
	}
	tokens, err := newIdentity(account)
	return client(func(url string) (*blockblob.Client, error) {
		return blockblob.NewClient(url, tokens, options)
	}), err
}

func oneAttempt(transport policy.Transporter) azcore.ClientOptions {
	return azcore.ClientOptions{Transport: transport, Retry: policy.RetryOptions{MaxRetries: -1}}
}

// apiVersion replaces the SDK's version of the API, which is so new that Azurite refuses it, as may a region
// that lags behind.
type apiVersion string

func (version apiVersion) Do(req *policy.Request) (*http.Response, error) {
	maps.Copy(req.Raw().Header, http.Header{"x-ms-version": {string(version)}}) // The SDK spells it so.
	return req.Next()
}

type sender func(*http.Request) (*http.Response, error)

func (send sender) Do(req *http.Request) (*http.Response, error) { return send(req) }

func (c client) Put(ctx context.Context, url string, body bucket.Body) error {
	target, err := c(url)
	if err != nil {
		return err
	}
	absent := &blob.ModifiedAccessConditions{IfNoneMatch: new(azcore.ETagAny)}
	_, err = target.Upload(ctx, streaming.NopCloser(io.NewSectionReader(body, 0, body.Bytes)),
		&blockblob.UploadOptions{
			AccessConditions:        &blob.AccessConditions{ModifiedAccessConditions: absent},
			TransactionalValidation: blob.TransferValidationTypeMD5(body.MD5[:]),
		})
	return err
}

func (c client) Get(ctx context.Context, url string, offset, count int64) (resp *http.Response, err error) {
	target, err := c(url)
	if err != nil {
		return nil, err
	}
	_, err = target.DownloadStream(policy.WithCaptureResponse(ctx, &resp),
		&blob.DownloadStreamOptions{Range: blob.HTTPRange{Offset: offset, Count: count}})
	if err != nil && resp != nil { // The SDK could not parse a header.
		_ = resp.Body.Close() // Nothing in it is of use.
	}
	return resp, err
}

func (c client) Delete(ctx context.Context, url string) error {
	target, err := c(url)
	if err == nil {
		_, err = target.Delete(ctx, nil)
	}
	return err
}
