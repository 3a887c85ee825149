#!/bin/sh
# Writes the .pb.go files. The names of protobuf files are global to a process, and a second file of one name
# panics before main. So these files are registered below chronik/, and a host may have its own metadata.proto.
set -e
protoc --plugin="$(go tool -n protoc-gen-go)" --proto_path=chronik/metadata/v1=. \
	--go_out=module=github.com/chronik-go/chronik/actors/metadata/metadatapb:. \
	chronik/metadata/v1/metadata.proto chronik/metadata/v1/forward.proto
