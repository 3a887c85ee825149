package tiered

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var (
	binary string
	weed   seaweed // one for all tests, each of which has a prefix of its own
)

var apart = flag.Bool("apart", false, "keep the S3 server out of the node's way, as on another machine: "+
	"its files are in memory, and it gets only the processor time that is left")

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "6") // most of the time goes by in waiting; the command line still wins
	os.Exit(node.Main(&binary, func() int {
		defer weed.stop()
		return m.Run()
	}))
}

const (
	bucketName = "chronik"
	accessKey  = "tests"
)

// seaweed is the S3 server, with a client that does not go through any proxy.
type seaweed struct {
	*minio.Client
	address, secret string

	once    sync.Once
	err     error
	dir     string
	sockets []string // which it makes outside of dir, whatever it is told
	command *exec.Cmd
}

var errNotInstalled = errors.New("SeaweedFS cannot be installed")

// need starts the server if no test has yet.
func (w *seaweed) need(t testing.TB) {
	t.Helper()
	w.once.Do(func() { w.err = w.start() })
	if errors.Is(w.err, errNotInstalled) && os.Getenv("CI") != "true" {
		t.Skipf("there is no S3 server to test with: %v", w.err)
	}
	must(t, w.err)
}

func (w *seaweed) start() (err error) {
	var complaint bytes.Buffer
	install := exec.Command("bash", "install.sh")
	install.Stderr = &complaint
	program, err := install.Output()
	if err != nil {
		return fmt.Errorf("%w: %s", errNotInstalled, bytes.TrimSpace(complaint.Bytes()))
	}
	parent, line := "", []string{strings.TrimSpace(string(program))}
	if *apart {
		parent, line = "/dev/shm", []string{"chrt", "--idle", "0", line[0]}
	}
	if w.dir, err = os.MkdirTemp(parent, "chronik-seaweed-"); err != nil {
		return err
	}
	arguments, err := w.configure()
	if err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(w.dir, "log"))
	if err != nil {
		return err
	}
	defer log.Close()
	command := exec.Command(line[0], append(line[1:], arguments...)...)
	command.Dir, command.Stdout, command.Stderr = w.dir, log, log
	command.Env = []string{"HOME=" + w.dir, "TMPDIR=" + w.dir}
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		return err
	}
	w.command = command
	if w.Client, err = w.clientOf(w.address); err != nil {
		return err
	}
	if err := lab.Poll(context.Background(), node.Deadline, w.serves); err != nil {
		output, _ := os.ReadFile(log.Name()) // the first error is the one to tell
		return fmt.Errorf("SeaweedFS does not serve: %w\n%s", err, output[max(0, len(output)-4000):])
	}
	return nil
}

// configure makes a key, and returns the arguments for a server that stays on loopback and reports to nobody.
func (w *seaweed) configure() ([]string, error) {
	w.secret = rand.Text()
	identities := fmt.Sprintf(`{"identities": [{"name": "tests", "actions": ["Admin", "Read", "Write", "List"],
		"credentials": [{"accessKey": %q, "secretKey": %q}]}]}`, accessKey, w.secret)
	if err := os.WriteFile(filepath.Join(w.dir, "s3.json"), []byte(identities), 0o600); err != nil {
		return nil, err
	}
	arguments := []string{
		"server", "-dir=" + w.dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
		"-master.volumeSizeLimitMB=4096", "-volume.max=100", "-volume.minFreeSpace=0", "-filer", "-s3", "-s3.config=s3.json",
		"-s3.port.iceberg=0", "-s3.iam=false", "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock",
	}
	for _, part := range []string{"master", "volume", "filer", "s3"} {
		for _, kind := range []string{".port.grpc", ".port"} {
			address, err := node.FreeAddress()
			if err != nil {
				return nil, err
			}
			_, port, _ := net.SplitHostPort(address) // it was just made
			arguments, w.address = append(arguments, "-"+part+kind+"="+port), address
			if kind == ".port.grpc" {
				w.sockets = append(w.sockets, fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%s.sock", part, port))
			}
		}
	}
	return arguments, nil
}

func (w *seaweed) clientOf(address string) (*minio.Client, error) {
	return minio.New(address, &minio.Options{
		Creds: credentials.NewStaticV4(accessKey, w.secret, ""), Region: "us-east-1", MaxRetries: 1,
	})
}

// serves makes the bucket and stores something, which the server lets wait until 15 s after its start.
func (w *seaweed) serves(ctx context.Context) error {
	found, err := w.BucketExists(ctx, bucketName)
	if err == nil && !found {
		err = w.MakeBucket(ctx, bucketName, minio.MakeBucketOptions{})
	}
	if err != nil {
		return err
	}
	return w.overwrite(ctx, "first", make([]byte, 64<<10))
}

func (w *seaweed) overwrite(ctx context.Context, key string, data []byte) error {
	_, err := w.PutObject(ctx, bucketName, key, bytes.NewReader(data), int64(len(data)), minio.PutObjectOptions{})
	return err
}

func (w *seaweed) stop() {
	if w.command != nil {
		_ = w.command.Process.Kill() // fails only when it has ended
		_ = w.command.Wait()         // says that it was killed
	}
	for _, name := range append(w.sockets, w.dir) {
		_ = os.RemoveAll(name) // a leftover in the temporary folder does no harm
	}
}
