package ossecxml

import (
	"strings"
	"testing"
)

func TestCheckUnambiguous(t *testing.T) {
	for text, ambiguous := range map[string]bool{
		`<!-- a > b! --><!----------><aa>x</aa> stray`: false,
		`<aa>C:\\</aa><aa>a \< b</aa>`:                 false,
		"<aa>\n  <bb>x</bb>\n</aa>":                    false,
		`<!-- !> <aa>x</aa> <! -->`:                    true,
		`<!--> <aa>x</aa> <!-- -->`:                    true,
		`<!---> <aa>x</aa> <!-- -->`:                   true,
		`<! <aa>x</aa> !>`:                             true,
		`\<! <aa>x</aa> !>`:                            true,
		`\<aa><bb>x</bb>\</aa>`:                        true,
		"<aa b='c'\n/>":                                true,
		`<aa>x<bb/>y</aa>`:                             true,
	} {
		text = "<root><section>" + text + "\n</section></root>"
		if _, err := Parse(strings.NewReader(text), Limits{}); err != nil {
			t.Errorf("%s: %v", text, err)
		}
		if err := CheckUnambiguous(strings.NewReader(text), Limits{}); (err != nil) != ambiguous {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
