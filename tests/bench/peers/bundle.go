//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// A bundle is a folder with everything that a run needs but Java: what is built here, and the jars of Kafka.
// It is for machines that reach no registry, such as larger ones that are there for an hour.

// kafkaFolder has the jars in a bundle.
const kafkaFolder = "kafka"

// startScript uses nothing but the shell.
const startScript = `#!/bin/sh
here=$(cd "${0%%/*}" && pwd) || exit 1
exec "$here/%s" -from "$here" -dir . -systems %s "$@"
`

const bundleReadme = `This folder measures Chronik beside other brokers, without any registry, Go or Maven.
It needs Linux on %s, and Java 25 in the PATH for Kafka. Go to a folder on the disk to measure, and call:
    /path/to/this/run                                      everything, in an hour
    /path/to/this/run -scenarios produce-p100 -rounds 3    what you choose; -scenarios list prints them
It prints tables and a line of JSON, and leaves nothing behind.
`

// bundle fills a folder with what the systems that take part need.
func (b *bench) bundle(ctx context.Context, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(dir, kafkaFolder), 0o755); err != nil {
		return err
	}
	b.dir = dir
	if err := b.buildPrograms(ctx); err != nil {
		return err
	}
	if _, err := b.build(ctx, ".", "./tests/bench/peers", harnessName); err != nil {
		return err
	}
	files := map[string]string{serverName: b.programs.server}
	if b.kafka.classpath != "" { // the tools of its clients come with it
		files[filepath.Join(kafkaFolder, loggingName)] = filepath.Join(b.kafka.dir, loggingName)
		files[filepath.Join(kafkaFolder, floodName)] = filepath.Join(b.kafka.dir, floodName)
		for _, jar := range filepath.SplitList(b.kafka.classpath) {
			files[filepath.Join(kafkaFolder, filepath.Base(jar))] = jar
		}
		if err := b.findLibrdkafka(ctx, dir); err != nil {
			fmt.Fprintln(os.Stderr, "the bundle goes without this tool:", err)
		} else {
			files[librdkafkaName] = b.programs.librdkafka
		}
	}
	for to, from := range files {
		if err := copyFile(filepath.Join(dir, to), from); err != nil {
			return err
		}
	}
	script := fmt.Sprintf(startScript, harnessName, strings.Join(b.systems, ","))
	if err := os.WriteFile(filepath.Join(dir, "run"), []byte(script), 0o755); err != nil {
		return err
	}
	readme := fmt.Sprintf(bundleReadme, runtime.GOARCH)
	return os.WriteFile(filepath.Join(dir, "README"), []byte(readme), 0o644)
}

// copyFile copies a file with its mode, or leaves it where it is.
func copyFile(to, from string) error {
	if to == from {
		return nil
	}
	about, err := os.Stat(from)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, about.Mode().Perm())
}

// bundledKafka finds the jars in a bundle.
func bundledKafka(dir string) (kafkaFiles, error) {
	folder := filepath.Join(dir, kafkaFolder)
	jars, err := filepath.Glob(filepath.Join(folder, "*.jar"))
	if err == nil && len(jars) == 0 {
		err = fmt.Errorf("this bundle was made without Kafka; leave it out with -systems")
	}
	return filesOfKafka(folder, strings.Join(jars, string(filepath.ListSeparator))), err
}
