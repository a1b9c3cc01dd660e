// Package yamledit changes one value of a YAML file, and keeps all other bytes: comments, layout, line
// ends and encoding. A path has keys joined by dots, such as "mail.tls". In a list of mappings, an
// item's key is its member "name".
//
// The library's encoder would reformat the file, so the package only uses its parser, to find the
// place. It parses each result again, and fails unless exactly the one value has changed.
package yamledit

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"testudo/internal/platform/textfile"
)

// ErrLayout is returned for a file that is written in a way that the package can't edit safely.
var ErrLayout = errors.New("its layout is too unusual for an automatic edit; put each setting on a line of its own")

// edit replaces the bytes from start to end of a document's text.
type edit struct {
	start, end int
	text       string
}

// Values returns the values of a file by their paths, including sections and lists. Of several values with
// one path, the last one counts.
func Values(content []byte) (map[string]*yaml.Node, error) {
	d, err := parse(content)
	if err != nil {
		return nil, err
	}
	values := map[string]*yaml.Node{}
	for _, m := range d.members {
		values[m.path] = m.value
	}
	return values, nil
}

// Set returns the content with a value at path. value is YAML on one line. A new key goes below a
// comment that shows it, such as "#key: 1", or else to the end of its section.
func Set(content []byte, path, value string) ([]byte, error) {
	d, err := parse(content)
	if err != nil {
		return nil, err
	}
	var edits []edit
	if found := d.find(path); len(found) > 0 {
		edits = append(edits, d.replaceValue(found[len(found)-1], value))
	} else {
		edits = d.insertions(path, value)
	}
	return d.applyFirst(edits, path, func(next *document) bool {
		found := next.find(path)
		return len(found) > 0 && isSame(found[len(found)-1].value, value)
	})
}

// Unset returns the content without the key at path. The key's comments and its section stay.
func Unset(content []byte, path string) ([]byte, error) {
	d, err := parse(content)
	if err != nil {
		return nil, err
	}
	found := d.find(path)
	if len(found) == 0 {
		return content, nil
	}
	content, err = d.applyFirst([]edit{d.removal(found[0])}, path, func(next *document) bool {
		return len(next.find(path)) == len(found)-1
	})
	if err != nil {
		return nil, err
	}
	return Unset(content, path)
}

// AddItem returns the content with an item {name: NAME} in the list at path. name needs no quotes.
func AddItem(content []byte, path, name string) ([]byte, error) {
	values, err := Values(content)
	if err != nil {
		return nil, err
	}
	if list := values[path]; list == nil || list.Kind != yaml.SequenceNode {
		if content, err = Set(content, path, ""); err != nil {
			return nil, err
		}
	}
	d, err := parse(content)
	if err != nil {
		return nil, err
	}
	found := d.find(path)
	item := path + "." + name
	return d.applyFirst([]edit{d.newItem(found[len(found)-1], "{name: "+name+"}")}, item, func(next *document) bool {
		return len(next.find(item)) == 1
	})
}

// applyFirst returns the result of the first edit that isDone accepts, and that changes no value
// outside path.
func (d *document) applyFirst(edits []edit, path string, isDone func(next *document) bool) ([]byte, error) {
	others := d.valuesOutside(path)
	for _, e := range edits {
		content, err := d.Replace(e.start, e.end, e.text)
		if err != nil {
			return nil, err
		}
		next, err := parse(content)
		if err == nil && isDone(next) && maps.EqualFunc(others, next.valuesOutside(path), slices.Equal) {
			return content, nil
		}
	}
	return nil, ErrLayout
}

// valuesOutside returns the scalars of the document by their paths, except for those at and below path.
func (d *document) valuesOutside(path string) map[string][]string {
	values := map[string][]string{}
	for _, m := range d.members {
		isInside := m.path == path || strings.HasPrefix(m.path, path+".")
		if isInside || hasMembers(m.value) {
			continue
		}
		if scalars := Scalars(m.value); len(scalars) > 0 {
			values[m.path] = append(values[m.path], scalars...)
		}
	}
	return values
}

// Scalars returns the texts of all scalars in a value, in their order. Null has none.
func Scalars(n *yaml.Node) (texts []string) {
	if n.Kind == yaml.ScalarNode && !isNull(n) {
		return []string{n.Value}
	}
	for _, inner := range n.Content {
		texts = append(texts, Scalars(inner)...)
	}
	return texts
}

func isSame(n *yaml.Node, text string) bool {
	var wanted yaml.Node
	err := yaml.Unmarshal([]byte(text), &wanted)
	return err == nil && slices.Equal(Scalars(n), Scalars(&wanted))
}

func isNull(n *yaml.Node) bool { return n.ShortTag() == "!!null" }

func isFlow(n *yaml.Node) bool { return n.Style&yaml.FlowStyle != 0 }

// replaceValue returns the edit that gives a member a new value. Comments inside the old value follow it.
func (d *document) replaceValue(m member, value string) edit {
	v := d.scanValue(m)
	text := strings.TrimRight(" "+value, " ")
	isOnKeysLine := !strings.Contains(d.Text[v.afterKey:v.start], "\n")
	if isOnKeysLine && v.start < v.end && value != "" {
		text = d.Text[v.afterKey:v.start] + value // keep the alignment
	}
	if v.comments == "" {
		return edit{v.afterKey, v.end, text}
	}
	return edit{v.afterKey, d.skipBlanks(v.end), text + v.comments + d.endOfComments(m, v.end)}
}

// endOfComments returns a line end if more follows m's value on its line, which the last comment would hide.
func (d *document) endOfComments(m member, end int) string {
	if d.skipBlanks(end) == textfile.LineEnd(d.Text, end) {
		return ""
	}
	return "\n" + textfile.Indentation(d.Text, m.start)
}

// removal returns the edit that deletes a member, but not its comments.
func (d *document) removal(m member) edit {
	v := d.scanValue(m)
	start, end := m.start, d.skipBlanks(v.end)
	if m.isInFlow {
		start, end = d.withComma(start, v.end)
	}
	if v.comments == "" {
		start, end = textfile.WholeLines(d.Text, start, end)
		return edit{start, end, ""}
	}
	kept := strings.TrimLeft(v.comments, " \t")
	lineStart := textfile.LineStart(d.Text, start)
	isFirstOnLine := strings.TrimSpace(d.Text[lineStart:start]) == ""
	if kept[0] == '\n' && isFirstOnLine {
		start, kept = lineStart, kept[1:]
	}
	return edit{start, end, kept + d.endOfComments(m, end)}
}

// withComma widens an entry of a flow collection to the comma after it, or else to the one before it.
func (d *document) withComma(start, end int) (int, int) {
	if next := d.skipBlanks(end); strings.HasPrefix(d.Text[next:], ",") {
		return start, d.skipBlanks(next + 1)
	}
	if before := strings.TrimRight(d.Text[:start], " "); strings.HasSuffix(before, ",") {
		return len(before) - 1, end
	}
	return start, end
}
