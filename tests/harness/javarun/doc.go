// Package javarun lets a test compare its results with those of a Java library. It needs Java and Maven.
//
// Only tests import it. This package is not part of the supported API.
package javarun
