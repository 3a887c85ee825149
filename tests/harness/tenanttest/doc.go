// Package tenanttest changes and reads the tenants of a cluster over the Kafka API. Only tests import it.
//
// This package is not part of the supported API.
package tenanttest
