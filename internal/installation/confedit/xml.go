package confedit

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
)

// This file edits the sections of ossec.conf. An element that Sections has returned stays valid until
// an earlier section is changed, so change several sections from the last to the first.

const (
	confRoot   = "ossec_config"
	indentStep = "  "
)

// Option is an element with a text, inside a section of ossec.conf.
type Option struct{ Name, Value string }

// conf is a parsed ossec.conf. The elements' offsets refer to Text.
type conf struct {
	*textfile.Editable
	roots []*ossecxml.Element
}

func (d *Draft) parseConf() (*conf, error) {
	if d.conf != nil {
		return d.conf, nil
	}
	file, err := textfile.Edit(d.files[config.ConfPath])
	if err != nil {
		return nil, fmt.Errorf("can't edit %s: %w", config.ConfPath, err)
	}
	roots, err := ossecxml.Parse(strings.NewReader(file.Text), ossecxml.Limits{})
	if err != nil {
		return nil, fmt.Errorf("can't edit %s: %w", config.ConfPath, err)
	}
	roots = slices.DeleteFunc(roots, func(e *ossecxml.Element) bool { return e.Name != confRoot })
	if len(roots) == 0 {
		return nil, fmt.Errorf("can't edit %s: it has no <%s>", config.ConfPath, confRoot)
	}
	d.conf = &conf{file, roots}
	return d.conf, nil
}

// Sections returns the sections of a name in all <ossec_config> blocks. A broken file has none.
func (d *Draft) Sections(name string) []*ossecxml.Element {
	c, err := d.parseConf()
	if err != nil {
		return nil
	}
	return c.sections(name)
}

func (c *conf) sections(name string) (found []*ossecxml.Element) {
	for _, root := range c.roots {
		found = append(found, childrenOf(root, name)...)
	}
	return found
}

func childrenOf(e *ossecxml.Element, name string) (found []*ossecxml.Element) {
	for _, child := range e.Children {
		if child.Name == name {
			found = append(found, child)
		}
	}
	return found
}

// Values returns the texts of a section's options of one name, without surrounding blanks.
func Values(section *ossecxml.Element, name string) (values []string) {
	for _, option := range childrenOf(section, name) {
		values = append(values, strings.TrimSpace(option.Text))
	}
	return values
}

// AddSection appends a section to the last <ossec_config>.
func (d *Draft) AddSection(name string, options ...Option) error {
	return d.AddSectionWith(name, nil, options...)
}

// AddSectionWith is like AddSection, for a section with attributes. Their values must be plain words.
func (d *Draft) AddSectionWith(name string, attributes []ossecxml.Attr, options ...Option) error {
	d.Touch(name)
	c, err := d.parseConf()
	if err != nil {
		return err
	}
	lines := []string{startTag(name, attributes)}
	for _, o := range options {
		text, err := escape(o.Value)
		if err != nil {
			return fmt.Errorf("<%s>: %w", o.Name, err)
		}
		lines = append(lines, indentStep+element(o.Name, text))
	}
	lines = append(lines, "</"+name+">")
	return d.appendTo(c, c.roots[len(c.roots)-1], lines)
}

func startTag(name string, attributes []ossecxml.Attr) string {
	tag := "<" + name
	for _, a := range attributes {
		tag += fmt.Sprintf(" %s=%q", a.Name, a.Value)
	}
	return tag + ">"
}

// SetAttribute gives a section an attribute. The values of all its attributes must be plain words.
func (d *Draft) SetAttribute(section *ossecxml.Element, name, value string) error {
	d.Touch(section.Name)
	c, section, err := d.findSection(section)
	if err != nil {
		return err
	}
	start, _, isOpen := c.inner(section)
	if !isOpen {
		return fmt.Errorf("can't edit %s: the section <%s> of line %d is empty", config.ConfPath, section.Name, section.Line)
	}
	attributes := slices.DeleteFunc(slices.Clone(section.Attrs), func(a ossecxml.Attr) bool { return a.Name == name })
	return d.replace(c, section.Start, start, startTag(section.Name, append(attributes, ossecxml.Attr{Name: name, Value: value})))
}

// RemoveSection deletes a section. The comments inside it stay.
func (d *Draft) RemoveSection(section *ossecxml.Element) error {
	d.Touch(section.Name)
	c, section, err := d.findSection(section)
	if err != nil {
		return err
	}
	return d.removeElement(c, section)
}

// SetOption gives a section one option of a name for each value. Without values, it removes the option.
// Present options keep their places, attributes and comments.
func (d *Draft) SetOption(section *ossecxml.Element, name string, values ...string) error {
	d.Touch(section.Name + "." + name)
	for {
		c, section, err := d.findSection(section)
		if err != nil {
			return err
		}
		present := Values(section, name)
		if slices.Equal(present, values) {
			return nil
		}
		if err := d.stepTowards(c, section, name, values); err != nil {
			return err
		}
	}
}

// stepTowards makes one edit that brings a section's options of a name closer to values.
func (d *Draft) stepTowards(c *conf, section *ossecxml.Element, name string, values []string) error {
	options, present := childrenOf(section, name), Values(section, name)
	i := 0
	for i < len(present) && i < len(values) && present[i] == values[i] {
		i++
	}
	if len(present) > len(values) {
		return d.removeElement(c, options[i])
	}
	text, err := escape(values[i])
	if err != nil {
		return err
	}
	if i == len(present) {
		return d.appendTo(c, section, []string{element(name, text)})
	}
	start, end, isOpen := c.inner(options[i])
	if !isOpen {
		return d.replace(c, options[i].Start, options[i].End, element(name, text))
	}
	return d.replace(c, start, end, text+strings.Join(comment.FindAllString(options[i].Inner, -1), ""))
}

// findSection parses the file again, and returns the section that begins where an earlier result did.
func (d *Draft) findSection(earlier *ossecxml.Element) (*conf, *ossecxml.Element, error) {
	c, err := d.parseConf()
	if err != nil {
		return nil, nil, err
	}
	for _, section := range c.sections(earlier.Name) {
		if section.Start == earlier.Start {
			return c, section, nil
		}
	}
	return nil, nil, fmt.Errorf("can't edit %s: the section <%s> of line %d has moved", config.ConfPath, earlier.Name, earlier.Line)
}

// inner returns the place between an element's tags. isOpen is false for a tag such as <auth/>.
func (c *conf) inner(e *ossecxml.Element) (start, end int, isOpen bool) {
	if strings.HasSuffix(c.Text[:e.End], "/>") {
		return 0, 0, false
	}
	end = strings.LastIndex(c.Text[:e.End], "</")
	return end - len(e.Inner), end, true
}

// appendTo inserts lines before an element's end tag.
func (d *Draft) appendTo(c *conf, parent *ossecxml.Element, lines []string) error {
	outer := textfile.Indentation(c.Text, parent.Start)
	indent := outer + indentStep
	if n := len(parent.Children); n > 0 && parent.Children[n-1].Line > parent.Line {
		indent = textfile.Indentation(c.Text, parent.Children[n-1].Start)
	}
	block := "\n" + indent + strings.Join(lines, "\n"+indent)
	_, end, isOpen := c.inner(parent)
	if !isOpen {
		return d.replace(c, parent.End-len("/>"), parent.End, ">"+block+"\n"+outer+c.endTag(parent))
	}
	lineStart := textfile.LineStart(c.Text, end)
	if strings.TrimSpace(c.Text[lineStart:end]) == "" {
		return d.replace(c, lineStart-1, lineStart-1, block)
	}
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return d.replace(c, end, end, strings.Join(lines, ""))
}

// endTag returns an element's end tag, in the letter case of its start tag.
func (c *conf) endTag(e *ossecxml.Element) string {
	return "</" + c.Text[e.Start+1:][:len(e.Name)] + ">"
}

var comment = lazyregexp.New(`(?s)<!--.*?-->`)

// removeElement deletes an element. Each comment inside it stays, with the indentation of its line.
func (d *Draft) removeElement(c *conf, e *ossecxml.Element) error {
	kept := ""
	for _, at := range comment.FindAllStringIndex(c.Text[e.Start:e.End], -1) {
		kept += "\n" + textfile.Indentation(c.Text, e.Start+at[0]) + c.Text[e.Start+at[0]:e.Start+at[1]]
	}
	start, end := textfile.WholeLines(c.Text, e.Start, e.End)
	if start == e.Start {
		kept = strings.TrimSpace(kept)
	}
	return d.replace(c, start, end, kept)
}

func (d *Draft) replace(c *conf, start, end int, text string) error {
	content, err := c.Replace(start, end, text)
	if err != nil {
		return fmt.Errorf("can't edit %s: %w", config.ConfPath, err)
	}
	if slices.Equal(content, d.files[config.ConfPath]) { // SetOption would never end
		return fmt.Errorf("can't edit %s: line %d is written in an unusual way", config.ConfPath, textfile.LineAt(c.Text, start))
	}
	d.files[config.ConfPath] = content
	d.conf = nil
	return nil
}

func element(name, text string) string { return "<" + name + ">" + text + "</" + name + ">" }

// escape returns a value as the text of an element. Wazuh's parsers share no escape for angle brackets,
// so it refuses a value that wouldn't be read back as it is.
func escape(value string) (string, error) {
	if err := checkLine(value); err != nil {
		return "", err
	}
	parsed, err := ossecxml.Parse(strings.NewReader(element("value", value)), ossecxml.Limits{})
	isKept := err == nil && len(parsed) == 1 && strings.TrimSpace(parsed[0].Text) == value
	if !isKept || strings.ContainsAny(value, "<>") || strings.HasSuffix(value, `\`) {
		return "", errors.New(config.ConfPath + ` can't hold a value with < or >, an entity such as &amp;, or a blank or \ at its end`)
	}
	return value, nil
}
