package rulesetapi

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/api/call/dapi"
)

// countingCache returns a cache and a counter of the files that it has parsed.
func countingCache() (*fileCache[rule], *int) {
	n := 0
	s := newFileCache(cacheLimits{total: 1 << 20, file: 1 << 20}, func(f file, text []byte) ([]rule, error) {
		n++
		return parseRules(f, text)
	}, orderRules)
	return s, &n
}

func TestFileCache_ParsesOnlyChangedFiles(t *testing.T) {
	w := newFixture(t)
	s, read := countingCache()
	list := func(names ...string) (files []file) {
		for _, name := range names {
			files = append(files, file{dir: "etc/rules", name: name})
		}
		return files
	}
	expect := func(what string, files []file, reads, rules int) {
		t.Helper()
		*read = 0
		items, broken, err := s.load(context.Background(), w.api.disk, files)
		if err != nil {
			t.Fatal(err)
		}
		if *read != reads || len(items) != rules || len(broken) > 0 {
			t.Errorf("%s: %d files read, want %d; %d rules, want %d; broken %v", what, *read, reads, len(items), rules, broken)
		}
	}
	both := list("local_rules.xml", "web/web_rules.xml")
	expect("just written", both, 2, 2)
	expect("still fresh", both, 2, 2)
	w.advanceClock()
	expect("no longer fresh", both, 2, 2)
	expect("the same", both, 0, 2)
	expect("one of them", both[:1], 0, 1)
	expect("the other was evicted", both, 1, 2)

	// Rewrite the file in place and restore its modification time.
	at := filepath.Join(w.dir, "etc/rules/local_rules.xml")
	info, err := os.Stat(at)
	if err != nil {
		t.Fatal(err)
	}
	text, _ := w.read("etc/rules/local_rules.xml")
	w.write("etc/rules/local_rules.xml", "<!--"+text[len("<!---->"):]+"-->")
	if err := os.Chtimes(at, info.ModTime(), info.ModTime()); err != nil {
		t.Fatal(err)
	}
	w.advanceClock()
	expect("changed in place", both, 1, 1)
	excluded := list("local_rules.xml", "web/web_rules.xml")
	excluded[1].disabled = true
	expect("excluded now", excluded, 1, 1)
}

// A cancelled load stops between two files, and the next load reuses the files already
// parsed.
func TestFileCache_Cancelled(t *testing.T) {
	w := newFixture(t)
	w.advanceClock()
	ctx, cancel := context.WithCancel(context.Background())
	read := 0
	s := newFileCache(cacheLimits{total: 1 << 20, file: 1 << 20}, func(f file, text []byte) ([]rule, error) {
		read++
		cancel()
		return parseRules(f, text)
	}, nil)
	files := []file{{dir: "etc/rules", name: "local_rules.xml"}, {dir: "etc/rules/web", name: "web_rules.xml"}}
	if _, _, err := s.load(ctx, w.api.disk, files); !errors.Is(err, context.Canceled) || read != 1 {
		t.Errorf("%d files read, %v; want 1 and the context's error", read, err)
	}
	if items, _, err := s.load(context.Background(), w.api.disk, files); len(items) != 2 || read != 2 || err != nil {
		t.Errorf("%d rules, %d files read, %v; want 2 and 2", len(items), read, err)
	}
}

// A full decodeCache still decodes items but doesn't store them.
func TestDecodeCache_Bounded(t *testing.T) {
	v := newDecodeCache()
	v.bytesLeft = 10
	first, second := []byte(`{"a": 1}`), []byte(`{"b": 2}`)
	for range 2 {
		for _, item := range [][]byte{first, second} {
			if value, err := v.decode(item); err != nil || len(value.(map[string]any)) != 1 {
				t.Fatalf("%s: %v, %v", item, value, err)
			}
		}
	}
	if len(v.items) != 1 || v.bytesLeft != 2 {
		t.Errorf("%d items kept, room for %d more bytes; want 1 and 2", len(v.items), v.bytesLeft)
	}
}

// All 17 functions can be registered and declare their permissions. Uploads and
// deletions run on the master.
func TestFunctions_Registry(t *testing.T) {
	registry, err := dapi.NewRegistry(New(Config{}).Functions()...)
	if err != nil {
		t.Fatal(err)
	}
	list := registry.Functions()
	if len(list) != 17 {
		t.Errorf("%d functions, want 17", len(list))
	}
	for _, f := range list {
		writes := strings.HasPrefix(f.Name, "upload_") || strings.HasPrefix(f.Name, "delete_")
		if writes && f.Type != dapi.LocalMaster || len(f.Needs) == 0 || f.Async || f.Client != "" {
			t.Errorf("%s: type %s, needs %v, async %v, client %q", f.Key(), f.Type, f.Needs, f.Async, f.Client)
		}
	}
}
