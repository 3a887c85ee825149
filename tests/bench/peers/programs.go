//go:build linux

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// programs are the paths of the binaries. Those of systems that do not take part are empty.
type programs struct{ server, before, load, floor, nats, natsLoad, librdkafka string }

// Names of programs in a bundle.
const (
	serverName     = "chronik-server"
	harnessName    = "peers"
	librdkafkaName = "rdkafka_performance"
)

// prepare makes the folder of a run ready and gets what the systems need.
func (b *bench) prepare(ctx context.Context) error {
	if !b.memory {
		if err := onDisk(b.dir); err != nil {
			return err
		}
	}
	dir, err := filepath.Abs(b.dir)
	if err != nil {
		return err
	}
	b.dir = dir
	if b.certificate, err = certificate(dir); err != nil {
		return err
	}
	if err := b.buildPrograms(ctx); err != nil {
		return err
	}
	for _, broker := range []string{b.programs.server, b.programs.before, b.programs.nats} {
		if broker == "" {
			continue
		}
		if err := evictProgram(broker); err != nil {
			return err
		}
	}
	return nil
}

// evictProgram drops a binary from the page cache, so that it is paged in as after a reboot. A binary that
// was just linked or copied lies there in larger folios, which adds up to 20 MiB to the RSS of its process.
func evictProgram(path string) error {
	path, err := exec.LookPath(path)
	if err != nil {
		return err
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := file.Sync(); err != nil { // The kernel keeps dirty pages.
		return err
	}
	return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
}

// buildPrograms builds and fetches the programs of the systems that take part.
func (b *bench) buildPrograms(ctx context.Context) (err error) {
	includes := func(prefix string) bool {
		return slices.ContainsFunc(b.systems, func(name string) bool { return strings.HasPrefix(name, prefix) })
	}
	if b.programs.server == "" {
		if b.programs.server, err = b.program(ctx, ".", "./cmd/chronik-server", serverName); err != nil {
			return err
		}
		if b.from == "" {
			b.revision = productRevision()
		}
	}
	if b.programs.load, err = b.program(ctx, ".", "./tests/bench/load", "load"); err != nil {
		return err
	}
	if includes(floorName) {
		if b.programs.floor, err = b.program(ctx, ".", "./tests/bench/floor", floorName); err != nil {
			return err
		}
	}
	if includes("nats") {
		if b.programs.nats, err = b.program(ctx, natsModule, natsServer, "nats-server"); err != nil {
			return err
		}
		if b.programs.natsLoad, err = b.program(ctx, natsModule, ".", "nats-load"); err != nil {
			return err
		}
	}
	if includes(kafkaName) {
		if b.from != "" {
			b.kafka, err = bundledKafka(b.from)
		} else {
			b.kafka, err = resolveKafka(ctx, b.dir)
		}
	}
	return err
}

// program returns the path of a binary from the bundle, or builds the binary if there is no bundle.
func (b *bench) program(ctx context.Context, module, source, name string) (string, error) {
	if b.from == "" {
		return b.build(ctx, module, source, name)
	}
	path := filepath.Join(b.from, name)
	if _, err := os.Stat(path); err != nil {
		return "", fmt.Errorf("this bundle was made without it: %w", err)
	}
	return path, nil
}

// findLibrdkafka looks for librdkafka's performance tool and builds it where there is none. It is kept in the
// folder for the next run.
func (b *bench) findLibrdkafka(ctx context.Context, folder string) error {
	if installed, err := exec.LookPath(librdkafkaName); err == nil {
		b.programs.librdkafka = installed
		return nil
	}
	built := filepath.Join(folder, librdkafkaName)
	b.programs.librdkafka = built
	if _, err := os.Stat(built); err == nil {
		return nil
	}
	if b.from != "" {
		return fmt.Errorf("%s is neither installed nor in the bundle", librdkafkaName)
	}
	command := exec.CommandContext(ctx, "bash", "tests/bench/librdkafka.sh", built)
	if text, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s is not installed, and building it failed: %w\n%s", librdkafkaName, err, text)
	}
	return nil
}

// build makes one program as it would be shipped.
func (b *bench) build(ctx context.Context, module, source, name string) (string, error) {
	output := filepath.Join(b.dir, name)
	command := exec.CommandContext(ctx, "go", "build", "-trimpath", "-tags=grpcnotrace", "-o", output, source)
	command.Dir = module
	command.Env = append(os.Environ(), "CGO_ENABLED=0")
	if text, err := command.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", source, err, text)
	}
	return output, nil
}

// onDisk returns an error if dir is on tmpfs, where an fsync costs nothing.
func onDisk(dir string) error {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return fmt.Errorf("file system of %s: %w", dir, err)
	}
	if stat.Type == unix.TMPFS_MAGIC {
		return fmt.Errorf("%s lies in memory; choose a folder on a disk with -dir, or say -memory", dir)
	}
	return nil
}

// productRevision names the last commit that has changed more than tests and documents, so that a run can be
// resumed after its results are saved. It is empty outside a checkout.
func productRevision() string {
	git := func(args ...string) string {
		output, _ := exec.Command("git", append(args, "--", ".", ":!tests", ":!*.md", ":!*_test.go")...).Output()
		return string(bytes.TrimSpace(output))
	}
	commit := git("log", "-1", "--format=%h")
	if git("status", "--porcelain") != "" {
		return commit + "-dirty"
	}
	return commit
}

// findVersions returns the versions of the measured software.
func (b *bench) findVersions() map[string]string {
	versions := map[string]string{"go": runtime.Version(), chronikName: b.revision}
	if b.kafka.version != "" {
		versions["kafka"] = b.kafka.version
		versions["java"] = firstLine("java", "-version")
	}
	if b.programs.nats != "" {
		versions["nats"] = firstLine(b.programs.nats, "--version")
	}
	return versions
}

// firstLine returns the first line of a program's output.
func firstLine(program string, args ...string) string {
	text, _ := exec.Command(program, args...).CombinedOutput() // told for information
	line, _, _ := bytes.Cut(text, []byte("\n"))
	return string(line)
}

// describeMachine returns the hardware and the kernel version, without the host name.
func describeMachine() (map[string]string, error) {
	var name unix.Utsname
	if err := unix.Uname(&name); err != nil {
		return nil, fmt.Errorf("uname: %w", err)
	}
	machine := map[string]string{
		"cpus": fmt.Sprint(runtime.NumCPU()), "kernel": unix.ByteSliceToString(name.Release[:]),
	}
	for key, at := range map[string][2]string{
		"cpu": {"/proc/cpuinfo", "model name"}, "memory": {"/proc/meminfo", "MemTotal"},
	} {
		text, err := os.ReadFile(at[0])
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(text)) {
			if found, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(found) == at[1] {
				machine[key] = strings.TrimSpace(value)
				break
			}
		}
	}
	return machine, nil
}
