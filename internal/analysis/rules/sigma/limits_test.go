package sigma

import (
	"errors"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestCheck_Limits(t *testing.T) {
	for want, text := range map[string]string{
		"keys and values": "a: [" + strings.Repeat("1,", maxItems) + "the parser would miss a bracket",
		"documents":       strings.Repeat("--- a\n", maxDocuments+1),
		"64 levels":       strings.Repeat("[", 20_000),
	} {
		if o := Check(File{Text: []byte(text)}); o == nil || !strings.Contains(o.Reason, want) {
			t.Errorf("want %q, got %v", want, o)
		}
	}
}

func TestLoad_LongCondition(t *testing.T) {
	set := loadText(ruleWith("s: {f: a}\ncondition: s" + strings.Repeat(" or s", maxCondition/4)))
	if len(set.LeftOut) != 1 || !strings.Contains(set.LeftOut[0].Reason, "longer than 1 MiB") {
		t.Errorf("left out: %v", set.LeftOut)
	}
}

func TestQuota(t *testing.T) {
	q := Quota{used: MaxTotalBytes - 10}
	for _, c := range []struct {
		size int64
		want error
	}{{MaxFileBytes + 1, errFileSize}, {11, errTotalSize}, {10, nil}, {1, errTotalSize}} {
		if err := q.Take(c.size); !errors.Is(err, c.want) {
			t.Errorf("%d bytes: got %v, want %v", c.size, err, c.want)
		}
	}
}

// A rule can use a mapping from a later batch of files.
func TestLoad_LateMapping(t *testing.T) {
	set := Load([]File{
		{
			Name: "a.yml",
			Text: []byte("title: a\nlogsource: {product: shop}\ndetection: {s: {f: a}, condition: s}\n#" + strings.Repeat("x", batchBytes)),
		},
		{Name: "b.yml", Text: []byte("sources: [{logsource: {product: shop}, format: json}]")},
	}, testLists)
	if len(set.Rules) != 1 || set.LeftOut != nil {
		t.Errorf("%d rules, left out: %v", len(set.Rules), set.LeftOut)
	}
}

func TestLoad_CountsMemory(t *testing.T) {
	plain := ruleWith("s: {f: a}\ncondition: s")
	for name, text := range map[string]string{
		"a pattern":     ruleWith("s: {f|re: '(a+b){2000}'}\ncondition: s"),
		"filters":       strings.Repeat(plain+"---\nfilter: {rules: any, s: {f: b}, condition: s}\n---\n", 22),
		"a description": plain + "description: " + strings.Repeat("x", 200_000),
	} {
		if more := loadText(text).Size - loadText(plain).Size; more < 200_000 {
			t.Errorf("%s adds only %d bytes", name, more)
		}
	}
}

func countNodes(n *yaml.Node) int {
	count := 1
	for _, child := range n.Content {
		count += countNodes(child)
	}
	return count
}

// FuzzCountItems checks that the estimate bounds the parser's nodes.
func FuzzCountItems(f *testing.F) {
	for _, item := range []string{"- a\n", "-\r", "-\u2028", "a:\n", "? a\n", "- - a: b\n", "- {a,b}\n", "- [\"a\":b]\n"} {
		f.Add(strings.Repeat(item, 10))
	}
	f.Fuzz(func(t *testing.T, text string) {
		var root yaml.Node
		isWide := strings.HasPrefix(text, "\xff\xfe") || strings.HasPrefix(text, "\xfe\xff") // parse converts UTF-16 first
		if !isWide && yaml.Unmarshal([]byte(text), &root) == nil && countNodes(&root) > 2+4*countItems(text) {
			t.Errorf("%d nodes count as %d items", countNodes(&root), countItems(text))
		}
	})
}
