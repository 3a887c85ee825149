package azurite

import (
	"bufio"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// The storage account of each server, and its container.
const (
	Account   = "tests"
	Container = "chronik"
)

const startTime = 5 * time.Minute

// Server is a running Azurite, which keeps its blobs in memory.
type Server struct {
	Address string // on loopback
	Key     string // of the account
	SAS     string // a shared access signature with all permissions
}

// Wanted reports whether the tests are to run on Azurite.
func Wanted() bool { return os.Getenv("CHRONIK_AZURITE") != "" }

// Start starts a server with an empty container. It ends with the test.
func Start(t testing.TB) *Server {
	t.Helper()
	key := []byte(rand.Text())
	s := &Server{Key: base64.StdEncoding.EncodeToString(key), SAS: signature(key)}
	command := exec.CommandContext(t.Context(), os.Getenv("CHRONIK_AZURITE"), "--disableTelemetry", "--silent",
		"--inMemoryPersistence", "--blobHost", "127.0.0.1", "--blobPort", "0", "--blobKeepAliveTimeout", "60")
	command.Dir, command.Stderr = t.TempDir(), os.Stderr
	command.Env = []string{"PATH=" + os.Getenv("PATH"), "AZURITE_ACCOUNTS=" + Account + ":" + s.Key}
	output, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	// The end of the test kills the server, as does a start that hangs, so the errors say nothing new.
	t.Cleanup(func() { _ = command.Wait() })
	defer time.AfterFunc(startTime, func() { _ = command.Process.Kill() }).Stop()
	for lines := bufio.NewScanner(output); s.Address == "" && lines.Scan(); {
		_, s.Address, _ = strings.Cut(lines.Text(), "listens on http://")
	}
	if err := s.Put("?restype=container", nil); err != nil {
		t.Fatalf("Azurite does not serve: %v", err)
	}
	return s
}

// Endpoint returns the URL of the account.
func (s *Server) Endpoint() string { return "http://" + s.Address + "/" + Account }

// Put sends a PUT without a body. The target follows the URL of the container, and has a query.
func (s *Server) Put(target string, header http.Header) error {
	req, err := http.NewRequest(http.MethodPut, s.Endpoint()+"/"+Container+target+"&"+s.SAS, nil)
	if err != nil {
		return err
	}
	req.Header = header
	resp, err := (&http.Client{Timeout: startTime}).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("PUT %s: %s", target, resp.Status)
	}
	return nil
}

// signature returns an account SAS for the containers and blobs of Account.
func signature(key []byte) string {
	const permissions, version = "rwdlc", "2022-11-02"
	expiry := time.Now().Add(24 * time.Hour).UTC().Format(time.RFC3339)
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "%s\n%s\nb\nco\n\n%s\n\n\n%s\n\n", Account, permissions, expiry, version)
	return url.Values{
		"sv": {version}, "ss": {"b"}, "srt": {"co"}, "sp": {permissions}, "se": {expiry},
		"sig": {base64.StdEncoding.EncodeToString(mac.Sum(nil))},
	}.Encode()
}
