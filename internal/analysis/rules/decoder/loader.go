package decoder

import (
	"errors"
	"fmt"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/rulexml"
)

// defaultMaxFields is the default of analysisd.decoder_order_size.
const defaultMaxFields = 256

// LocalFile is the only decoder file that may be empty.
const LocalFile = "etc/decoders/local_decoder.xml"

// Options configures a Loader.
type Options struct {
	MaxFields int // maximum number of fields in an <order> (decoder_order_size); 0 means 256

	// UserAlias makes the JSON decoder store a top-level "user" as dstuser.
	UserAlias bool

	// Literal registers a fixed string that a pattern requires, and returns the number
	// by which a match.Scanner will report it. Decoders use the scanner's results to
	// skip patterns that can't match. If Literal is nil, no pattern is skipped.
	Literal func(text string) int
}

// Loader builds a Set from decoder files. A child's parent must already be loaded, so
// the order of the files matters.
type Loader struct {
	options  Options
	problems rulexml.Problems
	set      *Set
	regexes  map[regexKey]*pattern // cache, so that identical patterns are compiled once
	size     int                   // estimated bytes of decoders and patterns
	literals int                   // the highest number that Options.Literal has returned
}

type regexKey struct {
	language match.Language
	text     string
}

// NewLoader returns a loader without decoders.
func NewLoader(o Options) *Loader {
	if o.MaxFields == 0 {
		o.MaxFields = defaultMaxFields
	}
	return &Loader{
		options: o,
		set:     &Set{names: make(map[string]bool), userAlias: o.UserAlias},
		regexes: make(map[regexKey]*pattern),
	}
}

// Problems returns the errors and warnings in the order they were found.
func (l *Loader) Problems() rulexml.Problems { return l.problems }

// maxSize limits Loader.Size. Wazuh's decoders take about a tenth of it.
const maxSize = 64 << 20

// decoderBytes estimates the memory of a decoder without its patterns.
const decoderBytes = 1 << 10

// Size estimates the memory of the decoders that have been read, in bytes. The index has a bit
// for each literal and each top-level decoder without a program name.
func (l *Loader) Size() int { return l.size + len(l.set.unnamed)*l.literals/8 }

// file is a decoder file being read.
type file struct {
	*Loader
	rulexml.Reporter
	current *rulexml.Element // the <decoder> being read
}

// Read adds the decoders in a file. It returns false if the file is rejected, after
// which the loader must not be used to build a Set.
func (l *Loader) Read(name string, text []byte) bool {
	f := &file{Loader: l, Reporter: rulexml.NewReporter(name, &l.problems)}
	roots, ok := f.Parse(text)
	if !ok {
		return false
	}
	if len(roots) == 0 {
		switch {
		case name == LocalFile:
			return true
		case len(text) == 0:
			_ = f.RefuseWithOwnText("the decoder file is empty; add a <decoder>, or delete the file")
		default:
			_ = f.Refuse("(1231): Invalid NULL element in the configuration.")
			_ = f.RefuseWithOwnText("The file has no element, only blank lines, comments or text; add a <decoder>, or delete the file")
		}
		return false
	}
	for _, root := range roots {
		if err := f.decoder(root); err != nil && !errors.Is(err, rulexml.ErrSkipped) {
			return false
		}
		l.size += decoderBytes
		if l.Size() > maxSize {
			_ = f.RefuseWithOwnText("With this decoder, all decoders take more than %d MiB of memory; use fewer decoders or shorter patterns",
				maxSize>>20)
			return false
		}
	}
	return true
}

// Set returns the loaded decoders. Like Wazuh, it requires at least one decoder with
// <program_name> and one without; otherwise it returns nil.
func (l *Loader) Set() *Set {
	s := l.set
	if len(s.named) == 0 || len(s.unnamed) == 0 {
		l.problems = append(l.problems, &rulexml.Problem{Text: cannotAdd},
			&rulexml.Problem{Text: "the ruleset needs two kinds of decoders, one with program_name and one without; 'testudo init --force' adds both to a home without decoders", OwnText: true})
		return nil
	}
	l.checkRefined()
	sortByTurn(s.named)
	sortByTurn(s.unnamed)
	s.choices = newChoices(s.unnamed)
	for _, top := range append(s.named[:len(s.named):len(s.named)], s.unnamed...) {
		for _, child := range top.children {
			if child.info.Name == "" {
				child.info.Name = top.name
			}
		}
	}
	return s
}

// decoder parses one <decoder> and inserts it into the tree.
func (f *file) decoder(e *rulexml.Element) error {
	f.Line, f.current = e.Line, e
	if !e.Is("decoder") || !hasDecoderAttributes(e.Attrs) {
		advice := `A decoder file holds only <decoder name="NAME"> elements, without other attributes and with nothing around them.`
		if e.Is("group") || e.Is("rule") {
			advice += " Rules belong in a rule file, such as one in etc/rules."
		}
		return f.Advise("%s", advice).Refuse(fmt.Sprintf("(1230): Invalid element in the configuration: '%s'.", e.Name))
	}
	if len(e.Children) == 0 {
		return f.Advise("The decoder is empty. Add <prematch>, <program_name> or <parent>.").Refuse("(1231): Invalid NULL element in the configuration.")
	}
	d := &draft{file: f, name: e.Attrs[0].Value}
	f.set.names[d.name] = true
	if IsRefinement(e) {
		return d.refinement(e)
	}
	for _, child := range e.Children {
		f.Line = child.Line
		if err := d.element(child); err != nil {
			return err
		}
	}
	f.Line = e.Line
	n, err := d.node()
	if err != nil {
		return err
	}
	n.turn = turnOf(e)
	return f.insert(n, d.parent.present)
}
