// Package packages checks the contents of the distribution packages without building them: the commented
// configuration file, and the health probes and timeouts of the service managers. It also checks that the
// module can be installed by its module path, and runs the commands of the Helm chart beside real nodes.
//
// packaging/check.sh installs the packages and runs them. It has only tests; nothing imports it.
//
// This package is not part of the supported API.
package packages
