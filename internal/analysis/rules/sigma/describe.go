package sigma

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/lazyregexp"
)

var technique = lazyregexp.New(`(?i)^attack\.(t\d{4}(?:\.\d{3})?)$`)

func (d *document) isRule() bool {
	return member(d.Node, "detection") != nil || member(d.Node, "correlation") != nil
}

// describe returns the attributes of a detection or a correlation, without checking them. A rule
// with an unknown level gets the alert level 0.
func (d *document) describe() *Rule {
	about := &event.SigmaRule{
		UUID: strings.ToLower(textOf(d.Node, "id")), Title: cmp.Or(textOf(d.Node, "title"), textOf(d.Node, "name")), Author: textOf(d.Node, "author"),
		Level: cmp.Or(strings.ToLower(textOf(d.Node, "level")), "medium"), Status: strings.ToLower(textOf(d.Node, "status")),
		Description: textOf(d.Node, "description"), Tags: textsOf(d.Node, "tags"), FalsePositives: textsOf(d.Node, "falsepositives"),
	}
	r := &Rule{Name: textOf(d.Node, "name"), File: d.file, Line: d.Line}
	// Users name the rule by the resulting number in searches and responses, so it must never change.
	r.Key = hashOf(cmp.Or(about.UUID, r.Name+"\n"+about.Title))
	r.Rule = event.Rule{ID: FirstID + int(r.Key%idCount), Description: about.Title, Groups: "sigma,", Sigma: about}
	r.OwnAdvice, _ = d.advice() // checkAdvice reports the mistake
	if level := slices.Index(Levels, about.Level); level >= 0 {
		r.Level = alertLevels[level]
	}
	for _, tag := range about.Tags {
		if parts := technique.FindStringSubmatch(tag); parts != nil {
			r.Mitre = append(r.Mitre, event.Technique{ID: strings.ToUpper(parts[1])})
		}
	}
	if member(d.Node, "detection") == nil {
		r.Groups += "sigma_correlation,"
		r.Counted = inputNames(member(d.Node, "correlation"))
		return r
	}
	r.Logsource = logsourceOf(member(d.Node, "logsource"), textOf(d.Node, "taxonomy"))
	for _, name := range []string{r.Logsource.Product, r.Logsource.Category, r.Logsource.Service} {
		if name != "" && !strings.Contains(r.Groups, ","+name+",") {
			r.Groups += strings.Join(strings.Fields(name), "_") + ","
		}
	}
	return r
}

// hashOf returns a hash that is the same on all nodes and in all releases.
func hashOf(text string) uint64 {
	sum := sha256.Sum256([]byte(text))
	return binary.BigEndian.Uint64(sum[:])
}

// Outline is what a file contains, as far as that is known without compiling it.
type Outline struct {
	Rules      []*Rule   // the attributes of its detections and correlations
	HasSupport bool      // it has a filter or a mapping
	Broken     *Omission // why Load would leave out the whole file, or nil
}

// Describe returns the outline of a file. That of other YAML than Sigma is empty.
func Describe(f File) (o Outline) {
	var roots []*yaml.Node
	roots, o.Broken = parseInTurn(f)
	for _, root := range roots {
		if member(root, "action") != nil {
			return Outline{Broken: &Omission{File: f.Name, Line: root.Line, Cause: BrokenFile, Reason: isCollection}}
		}
		if d := (&document{root, f.Name}); d.isRule() {
			o.Rules = append(o.Rules, d.describe())
		}
		o.HasSupport = o.HasSupport || member(member(root, "filter"), "condition") != nil ||
			slices.ContainsFunc(items(member(root, "sources")), func(entry *yaml.Node) bool { return member(entry, "logsource") != nil })
	}
	return o
}

// JSON returns each document of a file as JSON, or why Load would leave out the whole file.
func JSON(f File) (documents []json.RawMessage, _ *Omission) {
	roots, broken := parseInTurn(f)
	for _, root := range roots {
		documents = append(documents, appendJSON(nil, root))
	}
	return documents, broken
}

func appendJSON(dst []byte, n *yaml.Node) []byte {
	switch {
	case n.Kind == yaml.SequenceNode:
		return jsontext.AppendArray(dst, n.Content, appendJSON)
	case n.Kind == yaml.MappingNode:
		dst = append(dst, '{')
		for key, value := range pairs(n) {
			if dst[len(dst)-1] != '{' {
				dst = append(dst, ", "...)
			}
			dst = appendJSON(append(jsontext.AppendValid(dst, key.Value), ": "...), value)
		}
		return append(dst, '}')
	case isNull(n):
		return append(dst, "null"...)
	case (n.Tag == "!!int" || n.Tag == "!!float" || n.Tag == "!!bool") && n.Style == 0 && json.Valid([]byte(n.Value)):
		return append(dst, n.Value...)
	}
	return jsontext.AppendValid(dst, n.Value)
}
