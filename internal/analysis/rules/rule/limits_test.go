package rule

import (
	"fmt"
	"strings"
	"testing"
)

func groupWith(id int, attributes, elements string) string {
	return fmt.Sprintf(`<group name="a,"><rule id="%d" %s><description>a</description>%s</rule></group>`,
		id, attributes, elements)
}

func TestRead_TooLarge(t *testing.T) {
	l, _ := read(t, "")
	l.size = maxSize - 100_000
	if !l.Read("a.xml", []byte(groupWith(100, `level="1"`, "<match>a</match>"))) {
		t.Fatal(l.Problems())
	}
	isAccepted := l.Read("b.xml", []byte(groupWith(101, `level="1"`, `<regex type="pcre2">(a+b){2000}</regex>`)))
	if isAccepted || !strings.Contains(fmt.Sprint(l.Problems()), "b.xml:1: With this rule, all XML rules take more than") {
		t.Errorf("accepted: %v, %v", isAccepted, l.Problems())
	}
}

func TestRead_ManyJoinedElements(t *testing.T) {
	l, ok := read(t, groupWith(100, `level="1"`, strings.Repeat("<info>ab</info>", 5000)))
	if !ok || len(l.Problems()) != 1 || *l.byID[100].info != strings.Repeat("ab", 5000) {
		t.Errorf("accepted: %v, with %d problems", ok, len(l.Problems()))
	}
}

// A rule goes before the first sibling of lower rank, also if an overwrite has unsorted them.
func TestRead_OrderAfterOverwrite(t *testing.T) {
	l, _ := read(t, groupWith(100, `level="9"`, "")+groupWith(101, `level="8"`, "")+groupWith(102, `level="7"`, "")+
		groupWith(100, `level="2" overwrite="yes"`, "")+groupWith(103, `level="5"`, "")+groupWith(104, `level="2"`, ""))
	var ids []int
	for _, n := range l.Tree().Roots[0].Children {
		ids = append(ids, n.Rule.ID)
	}
	if got := fmt.Sprint(ids); got != "[103 100 101 102 104]" {
		t.Errorf("the order is %s", got)
	}
}
