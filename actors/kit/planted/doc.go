// Package planted has switches for deliberate bugs, which prove that tests/seeded finds them. Each is a
// constant that is false, so the compiler leaves out the code that it guards. Built with the tag simbugs they
// are variables, and those tests switch on one after the other.
//
// It holds only bugs that a test cannot cause from outside, and only tests set the switches. The packages
// that contain such a bug import it. This package is not part of the supported API.
package planted
