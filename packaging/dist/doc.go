// Command dist builds the release artifacts: an archive for each platform; a .deb, an .rpm and a container
// image for Linux; the Helm chart; and their checksums.
//
//	make dist
//	go run -C packaging/dist . [-only linux/amd64] [-out DIR]
//
// It needs only Go and git, not Docker, dpkg or rpm. The version is the one that Go stamps into the binary:
// the tag of the checkout, or else a pseudo-version. The build is reproducible for a given commit and Go
// version.
//
//	release.go   determines the version and compiles for each platform
//	tree.go      writes reproducible tar files
//	archive.go   builds the .tar.gz archives
//	packages.go  builds the .deb and .rpm from the files in packaging/linux
//	image.go     builds the image, for docker load and for registries
//	notices.go   collects the licences of the linked libraries
//	chart.go     packages packaging/helm with the release version
//
// dist is a separate module, so that the broker does not depend on the packaging libraries.
//
// This package is not part of the supported API.
package main
