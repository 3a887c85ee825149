package protobuf

import (
	"bytes"
	"fmt"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/walk"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/chronik-go/chronik/internal/schema"
)

// These limits bound the steps whose cost is not linear in the size of their input.
const (
	maxNameBytes   = 1024   // of a full name, which is repeated in the name of every member
	maxMembers     = 10_000 // fields of a message, values of an enum, or options of a declaration
	maxOneofFields = 1000   // the decoder clears all of them whenever it sets one
	maxOptionParts = 32     // of an option name such as (a).b.c
	maxImportPaths = 2000   // from one file through public imports; the linker searches each path
)

var errLongName = fmt.Errorf("%w: a name is longer than %d bytes", schema.ErrLimit, maxNameBytes)

// scan checks the nesting and the length of words. It returns the text with spaces in place of comments,
// because the parser's cost for a comment grows with the length of the line.
func scan(source string, maxDepth int) ([]byte, error) {
	text := []byte(source)
	depth, wordStart := 0, 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '{', '[', '<', '(':
			if depth++; depth > maxDepth {
				return nil, fmt.Errorf("%w: the schema is nested more than %d levels deep",
					schema.ErrLimit, maxDepth)
			}
		case '}', ']', '>', ')':
			depth = max(depth-1, 0)
		case '"', '\'':
			i = stringEnd(text, i)
		case '/':
			if !blankComment(text[i:]) {
				return text, nil // The parser reports the position of the unterminated comment.
			}
		case ' ', '\t', '\r', '\n', ',', ';', '=', ':', '.':
		default:
			if i-wordStart >= maxNameBytes {
				return nil, errLongName
			}
			continue
		}
		wordStart = i + 1
	}
	return text, nil
}

// stringEnd returns the position of the last byte of the string literal that begins at start.
func stringEnd(text []byte, start int) int {
	i := start + 1
	for ; i < len(text) && text[i] != text[start] && text[i] != '\n'; i++ {
		if text[i] == '\\' {
			i++
		}
	}
	return i
}

// blankComment overwrites the comment at the start of text, if there is one, and keeps its line breaks. It
// returns false if the comment has no end.
func blankComment(text []byte) bool {
	var comment []byte
	switch {
	case bytes.HasPrefix(text, []byte("//")):
		comment, _, _ = bytes.Cut(text, []byte("\n"))
	case bytes.HasPrefix(text, []byte("/*")):
		length := bytes.Index(text[2:], []byte("*/"))
		if length < 0 {
			return false
		}
		comment = text[:length+4]
	}
	for i, b := range comment {
		if b != '\n' {
			comment[i] = ' '
		}
	}
	return true
}

// checkSizes applies the limits on names and members to a file that is not linked yet.
func checkSizes(file *descriptorpb.FileDescriptorProto) error {
	return walkDeclarations(file, func(name protoreflect.FullName, declaration proto.Message) error {
		if len(name) > maxNameBytes {
			return errLongName
		}
		options := optionsOf(declaration).GetUninterpretedOption()
		members := 0
		switch d := declaration.(type) {
		case *descriptorpb.DescriptorProto:
			members = len(d.Field) + len(d.ExtensionRange)
			if largestOneof(d) > maxOneofFields {
				return fmt.Errorf("%w: a oneof of %s has more than %d fields",
					schema.ErrLimit, name, maxOneofFields)
			}
		case *descriptorpb.EnumDescriptorProto:
			members = len(d.Value)
		}
		if max(members, len(options)) > maxMembers {
			return fmt.Errorf("%w: %s has more than %d fields, values or options",
				schema.ErrLimit, name, maxMembers)
		}
		for _, option := range options {
			if len(option.Name) > maxOptionParts {
				return fmt.Errorf("%w: the name of an option of %s has more than %d parts",
					schema.ErrLimit, name, maxOptionParts)
			}
		}
		return nil
	})
}

func largestOneof(message *descriptorpb.DescriptorProto) int {
	sizes, largest := map[int32]int{}, 0
	for _, field := range message.Field {
		if field.OneofIndex != nil {
			sizes[*field.OneofIndex]++
			largest = max(largest, sizes[*field.OneofIndex])
		}
	}
	return largest
}

// walkDeclarations visits everything in a file that can have options, including the file.
func walkDeclarations(
	file *descriptorpb.FileDescriptorProto, each func(protoreflect.FullName, proto.Message) error,
) error {
	if err := each("the file", file); err != nil {
		return err
	}
	return walk.DescriptorProtos(file, func(name protoreflect.FullName, declaration proto.Message) error {
		message, _ := declaration.(*descriptorpb.DescriptorProto)
		for _, extensions := range message.GetExtensionRange() {
			if err := each(name, extensions); err != nil {
				return err
			}
		}
		return each(name, declaration)
	})
}

// checkSharedOptions bounds the options of statements such as "extensions 1, 2, 3 [...]", which are copied
// for each range.
func checkSharedOptions(tree *ast.FileNode) error {
	copied := 0
	return ast.Walk(tree, &ast.SimpleVisitor{DoVisitExtensionRangeNode: func(n *ast.ExtensionRangeNode) error {
		if n.Options != nil {
			copied += (len(n.Ranges) - 1) * len(tree.NodeInfo(n.Options).RawText())
		}
		if copied > schema.DefaultLimits.Bytes {
			return fmt.Errorf("%w: too many extension ranges share their options", schema.ErrLimit)
		}
		return nil
	}})
}
