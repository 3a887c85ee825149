// Package encrypted runs the suites that use a bucket with encryption, if CHRONIKTEST_AGE_KEY_FILE names a
// key file. make encrypted sets it.
//
// Only tests import the package. This package is not part of the supported API.
package encrypted
