package aliases

import (
	"fmt"
	"go/ast"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// commentWidth keeps the copied comments within the limit for lines, with their indentation.
const commentWidth = 92

// description builds the generated part of a comment. It names types as a user of the package does.
type description struct {
	strings.Builder
	t    *testing.T
	user *pkg
}

// describe returns the comment, the exported fields and the exported methods of the type behind an alias.
func describe(t *testing.T, user *pkg, alias, target *namedType) string {
	d := &description{t: t, user: user}
	fmt.Fprintf(d, "%s %s:\n\n", marker, target.qualified())
	if !strings.Contains(strings.Join(strings.Fields(alias.written()), " "), strings.Join(strings.Fields(target.doc), " ")) {
		d.comment("\t", target.doc)
	}
	switch body := target.Type.(type) {
	case *ast.StructType:
		d.members(alias, "struct", target.file, body.Fields)
	case *ast.InterfaceType:
		d.members(alias, "interface", target.file, body.Methods)
	default:
		fmt.Fprintf(d, "\ttype %s %s\n", alias.Name, d.typeName(target.file, body))
	}
	for _, m := range target.file.pkg.methods[target.Name.Name] {
		d.WriteString("\n")
		d.comment("\t", m.Doc.Text())
		receiver := alias.Name.Name
		if _, pointer := m.Recv.List[0].Type.(*ast.StarExpr); pointer {
			receiver = "*" + receiver
		}
		fmt.Fprintf(d, "\tfunc (%s) %s%s\n", receiver, m.Name, strings.TrimPrefix(d.typeName(m.file, m.Type), "func"))
	}
	return d.String()
}

// written returns the part of a comment that is written by hand.
func (n *namedType) written() string {
	written, _, _ := strings.Cut(n.doc, marker)
	return strings.TrimSpace(written)
}

func (d *description) members(alias *namedType, kind string, f *file, members *ast.FieldList) {
	fmt.Fprintf(d, "\ttype %s %s {\n", alias.Name, kind)
	hidden := false
	for _, member := range members.List {
		var names []string
		for _, name := range member.Names {
			if name.IsExported() {
				names = append(names, name.Name)
			}
		}
		text := d.typeName(f, member.Type)
		if len(names) == 0 && (len(member.Names) > 0 || !ast.IsExported(text[strings.LastIndexAny(text, "*.")+1:])) {
			hidden = true
			continue
		}
		if kind == "interface" {
			text = strings.Join(names, "") + strings.TrimPrefix(text, "func")
		} else {
			text = strings.TrimSpace(strings.Join(names, ", ") + " " + text)
		}
		d.comment("\t\t", member.Doc.Text()+member.Comment.Text())
		fmt.Fprintf(d, "\t\t%s\n", text)
	}
	if hidden {
		d.WriteString("\t\t// Has unexported fields.\n")
	}
	d.WriteString("\t}\n")
}

// comment fills the lines of each paragraph anew. Indented lines, such as those of tables, stay as they are.
func (d *description) comment(indent, text string) {
	filled := ""
	flush := func() {
		if filled != "" {
			fmt.Fprintf(d, "%s//%s\n", indent, filled)
		}
		filled = ""
	}
	for line := range strings.Lines(text) {
		if strings.ContainsAny(line[:1], " \t\n") {
			flush()
			fmt.Fprintf(d, "%s//%s", indent, line)
			continue
		}
		for word := range strings.FieldsSeq(line) {
			if len(filled)+len(word) > commentWidth {
				flush()
			}
			filled += " " + word
		}
	}
	flush()
}

var exportedName = regexp.MustCompile(`\b([a-z]\w*\.)?[A-Z]\w*`)

// typeName prints a type expression of a file, with the aliases that the user's package has for its parts.
func (d *description) typeName(f *file, expression ast.Expr) string {
	return exportedName.ReplaceAllStringFunc(types.ExprString(expression), func(name string) string {
		named := f.resolve(d.t, name)
		if named == nil {
			return name
		}
		for _, own := range slices.Sorted(maps.Keys(d.user.types)) {
			if alias := d.user.types[own]; alias == named || d.user.targetOf(d.t, alias) == named {
				return own
			}
		}
		return named.qualified()
	})
}
