package pcre

// kind is the type of a node.
type kind uint8

const (
	kindEmpty         kind = iota // matches the empty text, and can't be repeated
	kindFail                      // never matches
	kindChar                      // one byte
	kindSet                       // one character of a set
	kindSequence                  // all of subs, one after the other
	kindChoice                    // one of subs, the first that leads to a match
	kindRepeat                    // subs[0], min to max times
	kindGroup                     // subs[0], captured
	kindAtomic                    // subs[0], without backtracking into it
	kindLook                      // look-around: tests subs[0] without consuming it
	kindBackreference             // the text that a group captured
	kindAssertion                 // a condition on the position
	kindBack                      // a step back by min characters
	kindGrapheme                  // \X
	kindKeep                      // \K
	kindCall                      // the body of a group, as a subroutine; group 0 is the whole pattern
	kindIfCaptured                // subs[0] if one of groups has been captured, else subs[1]
	kindIfCalled                  // subs[0] if one of groups is the running subroutine (0: any), else subs[1]
	kindIfLook                    // subs[0] if the look-around subs[2] holds, else subs[1]
	kindScriptRun                 // subs[0], if all of its characters are of one script
	kindVerb                      // a backtracking verb, such as (*SKIP)
)

// node is a part of a parsed pattern. One node can occur in several places of the tree.
type node struct {
	kind      kind
	char      byte // the character of a kindChar node; in lower case if fold is set
	fold      bool // for kindChar and kindBackreference: ignore case
	negative  bool // for kindLook: subs[0] must not match
	reentrant bool // for kindLook: non-atomic, so a later failure backtracks into subs[0]
	greed     greed
	assertion assertion
	verb      verb
	subs      []*node
	set       set   // for kindSet: the bytes that the character can start with
	wide      runes // for kindSet: all characters, if some take several bytes; else nil
	min, max  int   // bounds of a kindRepeat node; a negative max means unlimited
	group     int
	groups    []int
	name      string // the argument of a verb
}

// greed is the order in which a repetition tries its possible lengths.
type greed uint8

const (
	greedy     greed = iota // longest first
	lazy                    // shortest first
	possessive              // longest match, without backtracking
)

// assertion is a condition on a position in the text.
type assertion uint8

const (
	textStart   assertion = iota // \A, \G and ^
	lineStart                    // ^ with (?m)
	textEnd                      // \z
	lastLineEnd                  // \Z and $: the end, or before a line feed at the end
	lineEnd                      // $ with (?m)
	wordBorder                   // \b
	noBorder                     // \B
	charBorder                   // not inside a UTF-8 sequence
)

// verb is a backtracking verb. All but accept and mark act when the search backtracks to
// them.
type verb uint8

const (
	accept verb = iota // the match, the assertion or the subroutine succeeds here
	mark               // names this position for skip
	commit             // the whole search fails
	prune              // the search goes on at the next start position
	skip               // the search starts again at this position, or at the named mark
	then               // the search goes on with the next alternative
)

// charNodes holds the kindChar nodes for each byte: case-sensitive, then not. Sharing them
// keeps the tree of a long word list small.
var charNodes = func() (nodes [2][256]node) {
	for c := range 256 {
		nodes[0][c] = node{kind: kindChar, char: byte(c)}
		nodes[1][c] = node{kind: kindChar, char: byte(c), fold: true}
	}
	return nodes
}()

// byteSequence returns a node for exactly this text.
func byteSequence(text string) *node {
	subs := make([]*node, len(text))
	for i := range subs {
		subs[i] = &charNodes[0][text[i]]
	}
	return sequence(subs...)
}

func sequence(subs ...*node) *node {
	if len(subs) == 1 {
		return subs[0]
	}
	return &node{kind: kindSequence, subs: subs}
}

func choice(subs ...*node) *node {
	if len(subs) == 1 {
		return subs[0]
	}
	return &node{kind: kindChoice, subs: subs}
}

// wrap returns a node of the given kind around body.
func wrap(k kind, body *node) *node { return &node{kind: k, subs: []*node{body}} }
