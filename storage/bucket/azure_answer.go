package bucket

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"

	"github.com/minio/minio-go/v7"
)

const (
	azureCodeHeader = "X-Ms-Error-Code"
	azureExists     = "BlobAlreadyExists"
)

// vetAzure returns an error unless the head of an answer is Azure's own, and not that of a proxy. A page of a
// listing is recognised when it is decoded.
func vetAzure(req *http.Request, resp *http.Response) error {
	status, isOwn := resp.StatusCode, true
	switch operation := operationOf(req); {
	case transientStatus(status):
	case status/100 != 2:
		isOwn = resp.Header.Get(azureCodeHeader) != ""
	case operation == operationPut:
		isOwn = status == http.StatusCreated && resp.Header.Get("ETag") != ""
	case operation == operationDelete:
		isOwn = status == http.StatusAccepted && resp.Header.Get("X-Ms-Request-Id") != ""
	case status != http.StatusOK && status != http.StatusPartialContent:
		isOwn = false
	case operation == operationGet:
		isOwn = resp.Header.Get("X-Ms-Blob-Type") != ""
	}
	if !isOwn {
		return errForeign(status)
	}
	return nil
}

// send sends a request once, and returns a refusal as an error. Those of Azure have the form of those of S3.
// No redirect is followed, and no error has the URL.
func (a *azure) send(req *http.Request) (*http.Response, error) {
	if operationOf(req) == operationList {
		req.Header.Set("Accept", "application/xml")
	}
	resp, err := a.transport.send(req)
	if err != nil || resp.StatusCode/100 == 2 {
		return resp, err
	}
	defer resp.Body.Close()
	refusal := minio.ErrorResponse{StatusCode: resp.StatusCode, Message: resp.Status}
	_ = xml.NewDecoder(io.LimitReader(resp.Body, maxRefusalBytes)).Decode(&refusal) // The head says enough.
	refusal.Code = cmp.Or(resp.Header.Get(azureCodeHeader), resp.Status)
	return nil, refusal
}

// explain returns the cause of a failed request in words.
func (a *azure) explain(err error) error {
	response, words := responseOf(err), ""
	switch response.Code {
	case "":
		return explainNetwork(err)
	case azureExists, "ConditionNotMet", "UnauthorizedBlobOverwrite":
		return ErrExists
	case "BlobNotFound":
		return ErrMissing
	case "BlobArchived", "BlobBeingRehydrated":
		return fmt.Errorf("%w (HTTP %d, %s)", ErrArchived, response.StatusCode, response.Code)
	case "ContainerNotFound":
		words = "there is no such container"
	case "AuthenticationFailed", "InvalidAuthenticationInfo":
		words = "wrong key: the account key, the SAS token or the identity's token is wrong or has expired"
	case "AuthorizationFailure", "AuthorizationPermissionMismatch":
		words = "access denied: the credentials are wrong or lack this permission, or a network rule forbids it"
	case "Md5Mismatch":
		words = wordsDigest
	case "ServerBusy":
		words = wordsThrottled
	}
	return a.refused(response, words)
}
