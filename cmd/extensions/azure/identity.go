package azure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/storage/bucket"
)

// tokenTime bounds the wait for a token.
const tokenTime = 10 * time.Second

// identity gets tokens from Microsoft Entra ID. The SDK caches and renews them.
type identity struct {
	source azcore.TokenCredential
	name   string
}

// newIdentity returns the workload identity or the managed identity. The SDK's default chain is not used,
// since it goes on after a failure, and asks the metadata address wherever it runs.
func newIdentity(account bucket.AzureOptions) (id identity, err error) {
	options := oneAttempt(&http.Client{Transport: account.Tokens})
	switch clientID := os.Getenv("AZURE_CLIENT_ID"); {
	case os.Getenv("AZURE_FEDERATED_TOKEN_FILE") != "":
		if clientID == "" || os.Getenv("AZURE_TENANT_ID") == "" {
			return id, errors.New("workload identity needs AZURE_CLIENT_ID and AZURE_TENANT_ID beside " +
				"AZURE_FEDERATED_TOKEN_FILE: annotate the service account with azure.workload.identity/client-id")
		}
		id.name = "workload identity"
		// Discovery would ask the public cloud about any other AZURE_AUTHORITY_HOST.
		id.source, err = azidentity.NewWorkloadIdentityCredential(
			&azidentity.WorkloadIdentityCredentialOptions{ClientOptions: options, DisableInstanceDiscovery: true})
	case account.Role:
		account.Tokens.Proxy = nil // The metadata service is local, and a proxy would see the token.
		managed := azidentity.ManagedIdentityCredentialOptions{ClientOptions: options}
		if clientID != "" {
			managed.ID = azidentity.ClientID(clientID)
		}
		id.name = "managed identity"
		id.source, err = azidentity.NewManagedIdentityCredential(&managed)
	default:
		return id, errors.New("there are no credentials: set remote.secret_key, remote.sas_token or remote.role, " +
			"or AZURE_FEDERATED_TOKEN_FILE for workload identity")
	}
	if err != nil {
		return id, fmt.Errorf("set up the %s: %w", id.name, err)
	}
	if !account.TLS {
		return id, fmt.Errorf("the token of the %s is sent only to a remote.endpoint with https://", id.name)
	}
	return id, nil
}

// webToken matches a JSON Web Token, which a refusal may repeat.
var webToken = lazy.Regexp(`eyJ[\w.-]+`)

// GetToken implements azcore.TokenCredential. Its error does not unwrap, so that it is not taken for a
// failure of the storage service.
func (id identity) GetToken(ctx context.Context, ask policy.TokenRequestOptions) (azcore.AccessToken, error) {
	ctx, cancel := context.WithTimeout(ctx, tokenTime)
	defer cancel()
	token, err := id.source.GetToken(ctx, ask)
	if err == nil {
		return token, nil
	}
	cause, _, _ := strings.Cut(err.Error(), "\n") // The other lines are the whole answer, with any token in it.
	if failed, ok := errors.AsType[*azidentity.AuthenticationFailedError](err); ok && failed.RawResponse != nil {
		var refusal struct {
			Description string `json:"error_description"`
		}
		body, _ := runtime.Payload(failed.RawResponse) // The status has to do without a description.
		_ = json.Unmarshal(body, &refusal)
		cause = fmt.Sprintf("HTTP %d %s", failed.RawResponse.StatusCode, refusal.Description)
	}
	cause = webToken().ReplaceAllString(strings.Join(strings.Fields(cause), " "), redact.Placeholder)
	return token, fmt.Errorf("get the token of the %s: %.300s", id.name, redact.Text(cause))
}
