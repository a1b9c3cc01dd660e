package sigma

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
	"golang.org/x/sync/errgroup"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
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

// parsedFile holds the results of parse.
type parsedFile struct {
	name   string
	roots  []*yaml.Node
	broken *Omission
}

// batchBytes bounds the files that are parsed in parallel. A larger file is parsed alone.
const batchBytes = 512 << 10

// parseEach parses the files in batches, and returns them in their order.
func parseEach(files []File) iter.Seq[parsedFile] {
	return func(yield func(parsedFile) bool) {
		for rest := files; len(rest) > 0; {
			count, size := 1, len(rest[0].Text)
			for count < len(rest) && size+len(rest[count].Text) <= batchBytes {
				size += len(rest[count].Text)
				count++
			}
			for _, f := range parseBatch(rest[:count]) {
				if !yield(f) {
					return
				}
			}
			rest = rest[count:]
		}
	}
}

func parseBatch(files []File) []parsedFile {
	parsed := make([]parsedFile, len(files))
	var parsing errgroup.Group
	parsing.SetLimit(runtime.GOMAXPROCS(0))
	for i, f := range files {
		parsing.Go(func() error {
			roots, broken := parse(f)
			parsed[i] = parsedFile{f.Name, roots, broken}
			return nil
		})
	}
	_ = parsing.Wait() // no function returns an error
	return parsed
}

// kindOf returns the kind of one of the file's documents.
func (f parsedFile) kindOf(root *yaml.Node) (int, error) {
	has := func(key string) bool { return member(root, key) != nil }
	kind := slices.IndexFunc(kindKeys[:], has)
	switch {
	case member(f.roots[0], "action") != nil || has("action"):
		return 0, mistake(root, isCollection)
	case kind < 0:
		return 0, mistake(root, "it has none of the keys %s; correct the key, or move the file out of the ruleset",
			strings.Join(kindKeys[:], ", "))
	case slices.ContainsFunc(kindKeys[kind+1:], has):
		return 0, mistake(root, "it has more than one of the keys %s; separate the documents with a line '---'",
			strings.Join(kindKeys[:], ", "))
	}
	return kind, nil
}

// documents returns the usable documents of a file by kind, and reports the others.
func (l *loader) documents(f parsedFile) (documents [kindCount][]*document) {
	size := keptBytes(f.roots)
	if size > l.budget {
		f.broken = unread(f.name, errSetSize)
	}
	if f.broken != nil {
		l.LeftOut = append(l.LeftOut, f.broken)
		return documents
	}
	l.budget -= size
	if f.roots == nil {
		l.warn(f.name, 1, "The Sigma file has no rule. Restore its content, or delete it.")
	}
	for _, root := range f.roots {
		d := &document{root, f.name}
		if kind, err := f.kindOf(root); err != nil {
			l.leaveOut(d, err)
		} else {
			documents[kind] = append(documents[kind], d)
		}
	}
	return documents
}

// addAllSources adds the mappings of all files, which the rules of any file may need. It parses
// only the files that have the key.
func (l *loader) addAllSources(files []File) {
	lacksKey := func(f File) bool {
		text, _ := textfile.Clean(f.Text) // documents reports the error
		return !strings.Contains(text, kindKeys[ofSources])
	}
	files = slices.DeleteFunc(slices.Clone(files), lacksKey)
	for f := range parseEach(append(files, builtInSources)) {
		for _, root := range f.roots {
			if kind, err := f.kindOf(root); err == nil && kind == ofSources {
				l.each([]*document{{root, f.name}}, l.addSources)
			}
		}
	}
}

// Check returns why Load would leave out the whole file, or nil.
func Check(f File) *Omission {
	_, broken := parseInTurn(f)
	return broken
}

// parseInTurn is parse for callers that don't hold largeTrees.
func parseInTurn(f File) ([]*yaml.Node, *Omission) {
	if len(f.Text) > smallFile {
		largeTrees.Lock()
		defer largeTrees.Unlock()
	}
	return parse(f)
}

// unread returns the omission of a file that can't be read, or for which there is no room.
func unread(file string, err error) *Omission {
	o := &Omission{File: file, Line: 1, Cause: BrokenFile, Reason: err.Error()}
	o.IsBeyondTotal = errors.Is(err, errTotalSize) || errors.Is(err, errSetSize)
	if !o.IsBeyondTotal && !errors.Is(err, errFileSize) {
		o.Reason = fmt.Sprintf("it can't be read (%v); correct its owner and mode, or remove it", cmp.Or(errors.Unwrap(err), err))
	}
	return o
}

var yamlError = lazyregexp.New(`(?s)^yaml: (?:line (\d+): )?(.*)`)

// parse returns the documents of a file that aren't empty.
func parse(f File) (roots []*yaml.Node, _ *Omission) {
	broken := func(line int, reason string) ([]*yaml.Node, *Omission) {
		return nil, &Omission{File: f.Name, Line: max(line, 1), Cause: BrokenFile, Reason: reason}
	}
	if f.Err != nil {
		return nil, unread(f.Name, f.Err)
	}
	if len(f.Text) > MaxFileBytes {
		return nil, unread(f.Name, errFileSize)
	}
	text, err := textfile.Clean(f.Text)
	if damage, ok := errors.AsType[*textfile.Error](err); ok {
		return broken(damage.Line, damage.Cause)
	}
	if countItems(text) > maxItems {
		return broken(1, fmt.Sprintf("it has more than %d keys and values, judging by its commas, colons, dashes, brackets and comments; split it", maxItems))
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
		if len(roots) > maxDocuments {
			return broken(root.Line, fmt.Sprintf("it has more than %d documents; split it", maxDocuments))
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
	case strings.Contains(reason, "exceeded max depth"):
		return line, fmt.Sprintf("it is nested more than %d levels deep; simplify it", maxDepth)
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
