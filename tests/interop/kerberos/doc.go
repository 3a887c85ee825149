// Package kerberos logs in to real nodes with tickets of a real KDC: the Java client, kcat, the commands and
// a mirror do. Wrong, expired and replayed credentials have to be refused.
//
// The test starts MIT's KDC on a free loopback port, with a folder of its own, and no program reads the
// machine's krb5.conf. It runs only when CHRONIK_CLASSPATH has the client in testdata. run.sh installs
// everything, and is what make kerberos runs.
//
// This package is not part of the supported API.
package kerberos
