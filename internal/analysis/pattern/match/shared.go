package match

import (
	"runtime"
	"strings"
	"sync"
	"weak"
)

// maxShared bounds the number of patterns that CompileShared remembers.
const maxShared = 20_000

var shared = patternCache{limit: maxShared, patterns: map[string]weak.Pointer[Pattern]{}}

// CompileShared is like Compile, but returns an equal PCRE2 pattern that is still in memory, if there
// is one. The analysis, the master's check, logtest and each reload compile nearly the same ruleset,
// and these patterns take most of that time (BenchmarkLoadShipped in package ruleset).
func CompileShared(language Language, pattern string) (*Pattern, error) {
	if language != PCRE2 {
		return Compile(language, pattern)
	}
	return shared.compile(pattern)
}

// patternCache finds PCRE2 patterns by their text. It keeps none of them alive.
type patternCache struct {
	limit int

	mu       sync.Mutex
	patterns map[string]weak.Pointer[Pattern]
}

func (c *patternCache) compile(text string) (*Pattern, error) {
	if p := c.find(text); p != nil {
		return p, nil
	}
	p, err := Compile(PCRE2, strings.Clone(text)) // the pattern may outlive the file that text is a part of
	if err != nil {
		return nil, err
	}
	c.add(p)
	return p, nil
}

func (c *patternCache) find(text string) *Pattern {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.patterns[text].Value()
}

func (c *patternCache) add(p *Pattern) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.patterns) < c.limit {
		c.patterns[p.text] = weak.Make(p)
		runtime.AddCleanup(p, c.forget, p.text)
	}
}

// forget removes the entry of a collected pattern, unless a new pattern has taken its place.
func (c *patternCache) forget(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.patterns[text].Value() == nil {
		delete(c.patterns, text)
	}
}
