package manual

import (
	"bytes"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	tableast "github.com/yuin/goldmark/v2/extension/ast"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer"
	"github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/text"
)

// document is a parsed page.
type document struct {
	source   []byte
	root     ast.Node
	headings []headingNode
}

type headingNode struct {
	Heading
	node *ast.Heading
}

// parse parses a page, and gives each heading its anchor.
func parse(source []byte) *document {
	doc := &document{source: source}
	doc.root = parser.New(parser.WithExtensions(extension.NewTableParser())).Parse(source)
	taken := map[string]bool{}
	for child := range doc.root.Children() {
		node, ok := child.(*ast.Heading)
		if !ok {
			continue
		}
		title := doc.plainText(node)
		anchor := anchorOf(title)
		for n := 1; taken[anchor]; n++ {
			anchor = fmt.Sprintf("%s-%d", anchorOf(title), n)
		}
		taken[anchor] = true
		node.SetAttribute("id", text.NewMultiLineValueFromString(anchor, text.IdentityDecoder))
		doc.headings = append(doc.headings, headingNode{Heading{node.Level, title, anchor}, node})
	}
	return doc
}

// anchorOf returns the anchor that GitHub gives a heading, because the pages' links are written
// for it: lower case, without punctuation and with hyphens for spaces.
func anchorOf(heading string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsNumber(r):
			return unicode.ToLower(r)
		}
		return -1
	}, heading)
}

// descendants returns all nodes below parent, in the order of the text.
func descendants(parent ast.Node) (nodes []ast.Node) {
	for child := range parent.Children() {
		nodes = append(nodes, child)
		nodes = append(nodes, descendants(child)...)
	}
	return nodes
}

// plainText returns the text of a node without its markup.
func (d *document) plainText(parent ast.Node) string {
	var plain strings.Builder
	for _, node := range descendants(parent) {
		switch node := node.(type) {
		case *ast.Text:
			plain.WriteString(node.Value.Value(d.source))
		case *ast.CodeSpan:
			plain.WriteString(node.Value.Value(d.source))
		}
	}
	return plain.String()
}

// resolveLinks points the links and pictures of the page name at the web UI. A link that leaves
// the manual becomes plain text.
func (m *Manual) resolveLinks(d *document, name string) {
	for _, node := range descendants(d.root) {
		var destination *text.SingleLineValue
		switch node := node.(type) {
		case *ast.Link:
			destination = &node.Destination
		case *ast.Image:
			destination = &node.Destination
		default:
			continue
		}
		address, ok := m.address(name, destination.Value(d.source))
		if !ok {
			unwrap(node)
			continue
		}
		*destination = text.NewSingleLineValueFromString(address, text.IdentityDecoder)
	}
}

// unwrap replaces a node by its children.
func unwrap(node ast.Node) {
	parent := node.Parent()
	for _, child := range slices.Collect(node.Children()) {
		parent.InsertBefore(node, child)
	}
	parent.RemoveChild(node)
}

// render returns the document as HTML. Raw HTML in its source is left out.
func (d *document) render() (template.HTML, error) {
	// The web UI's security policy forbids the style attributes that align cells by default.
	tables := extension.NewTableHTMLRenderer(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))
	r := html.New(
		html.WithExtensions(tables),
		html.WithNodeRendererDecorator(tableast.KindTable, inScrollFrame),
		html.WithNodeRendererDecorator(ast.KindCodeBlock, inScrollFrame),
	)
	var page bytes.Buffer
	err := r.Render(&page, d.source, d.root)
	return template.HTML(page.String()), err //nolint:gosec // goldmark escapes text, and omits raw HTML and scripts' URLs
}

// inScrollFrame puts a block that may be too wide into a frame, which the keyboard can scroll.
func inScrollFrame(next html.NodeRenderer) html.NodeRenderer {
	return html.NodeRendererFunc(func(w io.Writer, source []byte, n ast.Node, entering bool, rc renderer.Context) (ast.WalkStatus, error) {
		if entering {
			_, _ = io.WriteString(w, `<div class="scroll" tabindex="0">`) // w writes to memory
		}
		status, err := next.Render(w, source, n, entering, rc)
		if !entering {
			_, _ = io.WriteString(w, "</div>\n")
		}
		return status, err
	})
}
