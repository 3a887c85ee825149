// Package settingfiles builds configuration files, and has test values for every setting of cluster scope.
//
// Only tests import it. This package is not part of the supported API.
package settingfiles
