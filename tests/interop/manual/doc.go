// Package manual runs the recipes of docs/start, and those for queues and schemas, as they stand on their
// pages, against a real node. It saves the files of a section, types its commands, and compares their output
// with the page. Only addresses are replaced. The commands download the clients, in the versions that the
// page names.
//
//	make manual                                    install Java, Maven, Python, Node.js and PostgreSQL; run all
//	bash tests/interop/manual/run.sh -run Flink    the same for one recipe
//
// A section is what stands under a heading of the second level. Its code blocks mean this:
//
//   - A block whose first line is a comment with a file name is that file. JSON has no comments, so a block
//     of JSON has the name that ends the sentence before it.
//   - A console block has commands after "$ ", each followed by its output. The line "..." stands for lines
//     that are left out, and "^C" for an interrupt. A command that ends with "&" runs until the test ends.
//
// packaging/check.sh runs the Docker commands and the Compose files, because they need the image.
//
// This package is not part of the supported API.
package manual
