// Package schemas implements chronik-server schema. It reads the schema files, and leaves the work to
// internal/adminclient/schemas.
//
// This package is not part of the supported API.
package schemas
