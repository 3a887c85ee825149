package aliases

import (
	"os/exec"
	"regexp"
	"testing"
)

func TestSupportedPackagesLinkNoLibraryOfTheServer(t *testing.T) {
	list := exec.Command("go", "list", "-deps")
	list.Dir = root
	for _, dir := range supportedPackages(t) {
		list.Args = append(list.Args, "./"+dir)
	}
	linked, err := list.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, linked)
	}
	serverOnly := regexp.MustCompile(`(?m)^.*(jcmturner/|go-ldap/|filippo\.io/age|/Azure(AD)?/|cmd/extensions).*$`)
	if found := serverOnly.FindAllString(string(linked), -1); found != nil {
		t.Errorf("the supported packages link %v", found)
	}
}
