// Package azure gives storage/bucket the Azure SDK, which builds the requests to Azure Blob Storage, signs
// them and gets the tokens of identities. Deadlines, retries, counters and the meaning of answers stay with
// storage/bucket, so the SDK makes one attempt at each request.
//
// The first of these credentials that is set up applies, and its failure never leads to the next: the
// account key or a shared access signature, workload identity, and with remote.role the managed identity.
//
// The SDK's packages azblob and container are not imported, because they link Apache Arrow.
//
// This package is not part of the supported API.
package azure
