package rule

import (
	"errors"
	"fmt"
	"strings"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/list"
	"testudo/internal/analysis/rules/rulexml"
)

// Options configures a Loader with the decoders, lists and settings that rule files
// depend on.
type Options struct {
	HasDecoder func(name string) bool // reports whether <decoded_as> may name this decoder
	Lists      map[string]*list.List  // CDB lists, keyed by the path that rules give in <list>
	Timeframe  int                    // default_timeframe in seconds; 0 means 360
	MaxFields  int                    // maximum <field> conditions per rule (decoder_order_size); 0 means 256
	JoinGroups bool                   // drop the line breaks in a rule's <group>

	// IsShipped, if set, reports whether a file is of Testudo's ruleset. <if_matched_group> counts each
	// event of its rules once. For other rules it keeps Wazuh's faults; see counters.of and watchGroup.
	IsShipped func(file string) bool

	// Literal is called with each fixed string that a subject must contain for a pattern
	// to match. It returns the number by which that subject's match.Scanner will report the
	// string. If it is nil, the Literals field of the rules' conditions stays empty.
	Literal func(s Subject, text string) int
}

// Loader builds a tree from rule files. A rule's parents must already be loaded, so the
// order of the files matters.
type Loader struct {
	options  Options
	problems rulexml.Problems
	subjects subjects
	lists    []string                // see Tree.Lists
	patterns map[patternKey]compiled // cache, so that identical patterns are compiled once

	size int // estimated bytes of rules and patterns

	roots    []*place
	places   int
	drafts   []*draft // the files' rules in the tree, in the order of loading
	builtIn  []*draft // see AddBuiltIn
	byID     map[int]*draft
	inGroups map[string]*groupRules // cache for inGroup, keyed by the text of <if_group>
}

type patternKey struct {
	language match.Language
	text     string
}

type compiled struct {
	pattern *match.Pattern
	err     error
}

// NewLoader returns a loader without rules.
func NewLoader(o Options) *Loader {
	if o.Timeframe == 0 {
		o.Timeframe = 360
	}
	if o.MaxFields == 0 {
		o.MaxFields = 256
	}
	return &Loader{options: o, byID: make(map[int]*draft), patterns: make(map[patternKey]compiled), inGroups: make(map[string]*groupRules)}
}

// Problems returns the errors and warnings in the order they were found.
func (l *Loader) Problems() rulexml.Problems { return l.problems }

// maxSize limits Loader.Size. Wazuh's ruleset takes about a fifth of it.
const maxSize = 80 << 20

// Estimated memory in bytes, without texts and patterns.
const (
	ruleBytes    = 2048
	elementBytes = 128
	problemBytes = 256
)

var errTooLarge = fmt.Errorf("all XML rules take more than %d MiB of memory", maxSize>>20)

// Size estimates the memory of the rules that have been read, in bytes.
func (l *Loader) Size() int { return l.size + problemBytes*len(l.problems) }

// file is a rule file being read.
type file struct {
	*Loader
	rulexml.Reporter
	current    *rulexml.Element         // the <rule> being read
	joined     map[**string]*joinedText // its texts, by their field in the draft
	builtInSet *builtInSet              // nil for a real file
	isShipped  bool
}

// Read adds the rules in a file. It returns false if the file is rejected, after which
// the tree must not be used.
func (l *Loader) Read(name string, text []byte) bool { return l.newFile(name).read(text) }

func (l *Loader) newFile(name string) *file {
	isShipped := l.options.IsShipped != nil && l.options.IsShipped(name)
	return &file{
		Loader:    l,
		isShipped: isShipped,
		Reporter:  rulexml.NewReporter(name, &l.problems),
		joined:    map[**string]*joinedText{},
	}
}

func (f *file) read(text []byte) bool {
	roots, ok := f.Parse(text)
	if !ok {
		return false
	}
	if len(text) == 0 {
		return true
	}
	f.size += len(text) // names and attributes keep it in memory
	return f.groups(roots) == nil
}

// groups reads the root elements of a file.
func (f *file) groups(roots []*rulexml.Element) error {
	if len(roots) == 0 {
		_ = f.Refuse(fmt.Sprintf("(1202): Configuration error at '%s'.", f.File))
		return f.RefuseWithOwnText("The file has no element, only blank lines, comments or text; add a <group> with a rule, or delete the file")
	}
	for _, group := range roots {
		f.Line = group.Line
		if !group.Is("group") {
			return f.Advise("%s", misplaced(group, `Only <group name="NAME,"> and <var> can stand at the top of a rule file.`)).
				Refuse(fmt.Sprintf("rules_op: Invalid root element \"%s\".Only \"group\" is allowed", group.Name))
		}
		if len(group.Attrs) != 1 || !strings.EqualFold(group.Attrs[0].Name, "name") {
			return f.Advise(`Write <group name="NAME,">, without other attributes.`).Refuse(fmt.Sprintf("rules_op: Invalid root element '%s'.Only the group name is allowed", group.Name))
		}
	}
	for _, group := range roots {
		f.Line = group.Line
		if len(group.Children) == 0 {
			return f.Advise("Add a rule, or remove the <group>; if all its rules are commented out, comment it out too.").Refuse(fmt.Sprintf("Group '%s' without any rule.", group.Name))
		}
		for i, element := range group.Children {
			f.Line = element.Line
			err := f.rule(group.Attrs[0].Value, i, element)
			if f.Size() > maxSize {
				return f.RefuseWithOwnText("With this rule, %v; use fewer rules or shorter patterns, and lists for many values",
					errTooLarge)
			}
			if err != nil && !errors.Is(err, rulexml.ErrSkipped) {
				return err
			}
		}
	}
	return nil
}

// rule reads one rule and puts it into the tree.
func (f *file) rule(group string, position int, element *rulexml.Element) error {
	if !element.Is("rule") {
		return f.Advise("%s", misplaced(element, "A <group> holds only rules. Correct the name, or move the element into a <rule>.")).
			Refuse(fmt.Sprintf("Invalid configuration. '%s' is not a valid element.", element.Name))
	}
	if len(element.Attrs) == 0 {
		return f.Advise(ruleForm).Refuse(fmt.Sprintf("Invalid rule '%d'. You must specify an ID and a level at least.", position))
	}
	f.current = element
	f.size += ruleBytes + elementBytes*len(element.Children)
	clear(f.joined)
	d := &draft{groups: group, file: f.File, line: element.Line, isShipped: f.isShipped}
	if err := f.attributes(d, position, element.Attrs); err != nil {
		return err
	}
	known := f.byID[d.id]
	switch {
	case known != nil && known.builtInSet != nil && !d.overwrite:
		f.Advise(`Give this rule another id, or add overwrite="yes" to change the built-in rule.`).
			Warn("Rule %d has the id of a built-in rule for %s. Both rules work, and their alerts have the same id.",
				d.id, known.builtInSet.subject)
		known = nil
	case known != nil && !d.overwrite:
		f.Advise(`It is at %s:%d. Give this rule another id, or add overwrite="yes" to replace the first.`, known.file, known.line).
			Warn("(7612): Rule ID '%d' is duplicated. Only the first occurrence will be considered.", d.id)
		return nil
	case known == nil && d.overwrite:
		f.Advise(`Correct the id, load this file after the one with the rule, or remove overwrite="yes".`).
			Warn("(7613): Rule ID '%d' does not exist but 'overwrite' is set to 'yes'. Still, the rule will be loaded.", d.id)
		d.overwrite = false
	}
	if len(element.Children) == 0 {
		return f.Advise("Add a condition and a <description>.").Refuse(fmt.Sprintf("Rule '%d' without any option. It may lead to false positives and some other problems for the system. Exiting.", d.id))
	}
	use, err := f.elements(d, element.Children)
	if err != nil || !use {
		return err
	}
	f.Line = element.Line
	if err := f.complete(d); err != nil {
		return err
	}
	if known != nil {
		f.overwrite(known, d)
		return nil
	}
	if f.builtInSet != nil {
		f.insertBuiltIn(d)
		return nil
	}
	inserted := f.insert(d)
	if f.places > maxPlaces {
		return f.RefuseWithOwnText("Rule '%d' has so many parents that the rule tree exceeds %d nodes; name fewer parents",
			d.id, maxPlaces)
	}
	if inserted {
		f.byID[d.id] = d
		f.drafts = append(f.drafts, d)
		f.watch(d)
	}
	return nil
}

// compile returns the compiled pattern. It caches the result, so rules with identical
// patterns share one instance.
func (l *Loader) compile(language match.Language, text string) (*match.Pattern, error) {
	key := patternKey{language, text}
	if c, ok := l.patterns[key]; ok {
		return c.pattern, c.err
	}
	if l.Size() > maxSize {
		return nil, errTooLarge
	}
	pattern, err := match.CompileShared(language, text)
	if err == nil {
		l.size += pattern.Size()
	}
	l.patterns[key] = compiled{pattern, err}
	return pattern, err
}
