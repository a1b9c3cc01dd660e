package sigma

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
	"golang.org/x/sync/errgroup"

	"testudo/internal/platform/textfile"
)

// Limits of one file.
const (
	MaxFileBytes = 16 << 20
	maxExpanded  = 4 * MaxFileBytes // with all aliases replaced, and nodeBytes added for each node
	nodeBytes    = 16
	maxDepth     = 64
)

// document is a YAML document without aliases and merge keys.
type document struct {
	*yaml.Node
	file string
}

// The kinds of documents.
const (
	ofRule = iota
	ofFilter
	ofCorrelation
	ofSources
	kindCount
)

// kindKeys has the key by which each kind of document is recognised.
var kindKeys = [kindCount]string{"detection", "filter", "correlation", "sources"}

// mistake returns the reason why a document is left out.
func mistake(at *yaml.Node, format string, args ...any) *Omission {
	return &Omission{Line: at.Line, Cause: Mistake, Reason: fmt.Sprintf(format, args...)}
}

func (o *Omission) because(cause Cause) *Omission {
	o.Cause = cause
	return o
}

func (l *loader) leaveOut(d *document, err error) {
	o, ok := errors.AsType[*Omission](err)
	if !ok {
		o = mistake(d.Node, "%v", err)
	}
	o.File, o.Title, o.UUID = d.file, textOf(d.Node, "title"), textOf(d.Node, "id")
	if d.isRule() {
		o.Rule = d.describe()
	}
	l.LeftOut = append(l.LeftOut, o)
}

const isCollection = "'action' belongs to the rule collections of Sigma 1; write each rule as a complete document"

// parseAll parses the files in parallel, and returns their documents by kind.
func (l *loader) parseAll(files []File) (documents [kindCount][]*document) {
	roots, broken := make([][]*yaml.Node, len(files)), make([]*Omission, len(files))
	var parsing errgroup.Group
	parsing.SetLimit(runtime.GOMAXPROCS(0))
	for i := range files {
		parsing.Go(func() error {
			roots[i], broken[i] = parse(files[i])
			return nil
		})
	}
	_ = parsing.Wait() // no function returns an error
	for i, f := range files {
		if broken[i] != nil {
			l.LeftOut = append(l.LeftOut, broken[i])
		} else if roots[i] == nil {
			l.warn(f.Name, 1, "The Sigma file has no rule. Restore its content, or delete it.")
		}
		for _, root := range roots[i] {
			d := &document{root, f.Name}
			has := func(key string) bool { return member(root, key) != nil }
			kind := slices.IndexFunc(kindKeys[:], has)
			switch {
			case member(roots[i][0], "action") != nil || has("action"):
				l.leaveOut(d, mistake(root, isCollection))
			case kind < 0:
				l.leaveOut(d, mistake(root, "it has none of the keys %s; correct the key, or move the file out of the ruleset", strings.Join(kindKeys[:], ", ")))
			case slices.ContainsFunc(kindKeys[kind+1:], has):
				l.leaveOut(d, mistake(root, "it has more than one of the keys %s; separate the documents with a line '---'", strings.Join(kindKeys[:], ", ")))
			default:
				documents[kind] = append(documents[kind], d)
			}
		}
	}
	return documents
}

// Check returns why Load would leave out the whole file, or nil.
func Check(f File) *Omission {
	_, broken := parse(f)
	return broken
}

var yamlError = regexp.MustCompile(`(?s)^yaml: (?:line (\d+): )?(.*)`)

// parse returns the documents of a file that aren't empty.
func parse(f File) (roots []*yaml.Node, _ *Omission) {
	broken := func(line int, reason string) ([]*yaml.Node, *Omission) {
		return nil, &Omission{File: f.Name, Line: max(line, 1), Cause: BrokenFile, Reason: reason}
	}
	if f.Err != nil {
		return broken(1, fmt.Sprintf("it can't be read (%v); correct its owner and mode, or remove it", cmp.Or(errors.Unwrap(f.Err), f.Err)))
	}
	if len(f.Text) > MaxFileBytes {
		return broken(1, fmt.Sprintf("it is larger than %d MiB; split it", MaxFileBytes>>20))
	}
	text, err := textfile.Clean(f.Text)
	if damage, ok := errors.AsType[*textfile.Error](err); ok {
		return broken(damage.Line, damage.Cause)
	}
	decoder, room := yaml.NewDecoder(strings.NewReader(text)), maxExpanded
	for {
		var root yaml.Node
		if err := decoder.Decode(&root); errors.Is(err, io.EOF) {
			return roots, nil
		} else if err != nil {
			return broken(explainSyntax(err))
		}
		if o := flatten(&root, 0, &room); o != nil {
			return broken(o.Line, o.Reason)
		}
		if len(root.Content) > 0 && !isNull(root.Content[0]) {
			roots = append(roots, root.Content[0])
		}
	}
}

// explainSyntax returns the line and the reason of an error of the YAML parser.
func explainSyntax(err error) (line int, reason string) {
	reason = err.Error()
	if parts := yamlError.FindStringSubmatch(reason); parts != nil {
		line, _ = strconv.Atoi(parts[1]) // 0 if the parser names none
		reason = parts[2]
	}
	advice := "check the indentation from this line on"
	switch {
	case strings.Contains(reason, "tab character"):
		advice = "indent with spaces"
	case strings.Contains(reason, "cannot start any token"):
		advice = "indent with spaces, and put values that begin with %, @ or ` in single quotes"
	case strings.Contains(reason, "escape"), strings.Contains(reason, "hexdecimal"), strings.Contains(reason, "hexadecimal"):
		advice = "put values with backslashes in single quotes"
	case strings.Contains(reason, "anchor"), strings.Contains(reason, "alphabetic"):
		advice = "put values that begin with * or & in single quotes"
	case strings.Contains(reason, "mapping values"):
		advice = "check the indentation, and put values that contain ': ' in single quotes"
	case strings.Contains(reason, "end of stream"):
		advice = "close the quotes"
	}
	return line, fmt.Sprintf("it isn't valid YAML (%.200s); %s", reason, advice)
}

// flatten replaces the aliases and merge keys below n, and subtracts the size of the result
// from room.
func flatten(n *yaml.Node, depth int, room *int) *Omission {
	if *room -= nodeBytes + len(n.Value); *room < 0 {
		return mistake(n, "its aliases expand to more than %d MiB; use fewer", maxExpanded>>20)
	}
	if depth > maxDepth {
		return mistake(n, "it is nested more than %d levels deep, or an alias contains itself; simplify it", maxDepth)
	}
	for i, child := range n.Content {
		n.Content[i] = cmp.Or(child.Alias, child)
		if o := flatten(n.Content[i], depth+1, room); o != nil {
			return o
		}
	}
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		if n.Content[i].Tag == "!!merge" {
			n.Content = merged(n, i)
			break
		}
	}
	return nil
}

// merged returns the members of a mapping, with the merge key at the given index replaced by
// the members that it adds.
func merged(n *yaml.Node, at int) []*yaml.Node {
	members, has := slices.Concat(n.Content[:at], n.Content[at+2:]), map[string]bool{}
	for i := 0; i < len(members); i += 2 {
		has[members[i].Value] = true
	}
	for _, from := range items(n.Content[at+1]) {
		if from.Kind != yaml.MappingNode {
			return n.Content // "<<" is then an ordinary key
		}
		for key, value := range pairs(from) {
			if !has[key.Value] {
				members, has[key.Value] = append(members, key, value), true
			}
		}
	}
	return members
}
