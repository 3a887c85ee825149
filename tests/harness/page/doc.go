// Package page keeps the generated parts of documents up to date. Such a part is between the lines "<!-- name
// -->" and "<!-- /name -->". A test that generates it calls Compare, which writes the part with -update. Only
// tests import it.
//
// This package is not part of the supported API.
package page
