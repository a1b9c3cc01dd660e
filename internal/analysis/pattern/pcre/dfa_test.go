package pcre

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
)

func mustCompile(t testing.TB, pattern string) *Regexp {
	t.Helper()
	r, err := Compile(pattern)
	if err != nil {
		t.Fatalf("%.40q: %v", pattern, err)
	}
	return r
}

// scriptBlock returns 8 KB of harmless PowerShell.
func scriptBlock() string {
	var b strings.Builder
	for i := 0; b.Len() < 8000; i++ {
		fmt.Fprintf(&b, "function Get-Item%d { param([string]$Name, [int]$Count = %d) $result = Get-ChildItem -Path $Name | "+
			"Where-Object { $_.Length -gt $Count }; foreach ($x in $result) { Write-Output $x.FullName } }\r\n", i*37, i)
	}
	return b.String()
}

// suspicious maps patterns without a useful fixed text to a text that each matches.
var suspicious = map[string]string{
	`[A-Za-z0-9+/]{200,}={0,2}`:         strings.Repeat("QUJD", 50),
	`(?:\d{1,3}\.){3}\d{1,3}`:           "192.0.2.1",
	"(?i)(?:[a-z]`){4,}":                "i`e`x`e`",
	`(?i)\b[0-9a-f]{32}\b`:              strings.Repeat("0f", 16),
	`(?i)(ComputerName|Cn)`:             "-cn",
	`(?i)(Get-ChildItem|gci).+(env:|~)`: "gci ~",
	`(?<![a-z])[A-Z]{12}(?![a-z])`:      "ABCDEFGHIJKL",
	`([$%])\w+\1\W`:                     "%temp% ",
	`(?=.*[#~]\d)(?=.*\d)`:              "#1",
}

func TestMatch_RejectsWithoutBacktracking(t *testing.T) {
	for pattern := range suspicious {
		if matched, steps, _ := mustCompile(t, pattern).Try(scriptBlock(), nil); matched || steps > 0 {
			t.Errorf("%s: matches: %t, after %d steps", pattern, matched, steps)
		}
	}
}

// A match must be found wherever it crosses the lanes of a block.
func TestEnd_AtEveryPlaceInABlock(t *testing.T) {
	for _, length := range []int{lanes * minLane, 151, 3 * lanes * maxLane} {
		testEveryPlace(t, scriptBlock()[:length])
	}
}

func testEveryPlace(t *testing.T, filler string) {
	for pattern, text := range suspicious {
		r := mustCompile(t, pattern)
		for at := range min(len(filler)+1, firstStretch+(lanes+1)*maxLane) {
			long := filler[:at] + " " + text + " " + filler[at:]
			want, _ := r.matcher(long, false).search(everywhere)
			if end, ok := r.End(long, nil); !ok || end != want-1 {
				t.Fatalf("%s at %d: got %d, %t, want %d", pattern, at, end, ok, want-1)
			}
		}
	}
}

// Alternatives that start with a repetition must not fill the cache.
func TestMatch_ListWithWildcards(t *testing.T) {
	alternatives := make([]string, 1000)
	for i := range alternatives {
		alternatives[i] = fmt.Sprintf([]string{`.*item%d\b.*`, `\s+count = %d;`, `^.+name%d$`, `item%dx`}[i%4], 1000+i)
	}
	r := mustCompile(t, "(?i)"+strings.Join(alternatives, "|"))
	for text, want := range map[string]bool{"": false, "Item1996": true, "Item1997": false, "  count = 1001;": true, "-Name1002": true} {
		if matched, steps, _ := r.Try(scriptBlock()[:150]+text, nil); matched != want || steps > 0 {
			t.Errorf("%q: matches: %t, after %d steps", text, matched, steps)
		}
	}
	if c := r.dfa().cache.Load(); c.bytes > 64<<10 {
		t.Errorf("the cache has %d bytes", c.bytes)
	}
}

// The pattern has two million states. Several goroutines fill the cache, and see it start
// anew.
func TestDFA_CacheIsBounded(t *testing.T) {
	r := mustCompile(t, `a[ab]{20}[cd]`)
	d := r.dfa()
	d.limit = 8 << 10
	first := d.cache.Load()
	var workers sync.WaitGroup
	for worker := range uint64(4) {
		workers.Go(func() {
			random, text := rand.New(rand.NewPCG(worker, 0)), make([]byte, 2000)
			for range 50 {
				for i := range text {
					text[i] = "ab"[random.IntN(2)]
				}
				at := 21 + random.IntN(len(text)-21)
				text[at] = 'c'
				if r.Match(string(text)) != (text[at-21] == 'a') {
					t.Errorf("wrong result with a c at %d", at)
				}
			}
		})
	}
	workers.Wait()
	if size := 4*len(*first.table.Load()) + stateOverhead*len(first.keys); size > 2*d.limit || d.cache.Load() == first {
		t.Errorf("the first cache has %d bytes; replaced: %t", size, d.cache.Load() != first)
	}
}

func BenchmarkScriptBlock(b *testing.B) {
	text := scriptBlock()
	for pattern := range suspicious {
		r := mustCompile(b, pattern)
		b.Run(pattern, func(b *testing.B) {
			for b.Loop() {
				r.Match(text)
			}
		})
	}
}
