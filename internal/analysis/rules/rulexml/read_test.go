package rulexml

import (
	"fmt"
	"strings"
	"testing"
)

// utf16 returns ASCII text as UTF-16LE without a byte-order mark.
func utf16(text string) string { return strings.Join(strings.Split(text, ""), "\x00") + "\x00" }

func TestRead(t *testing.T) {
	const latin1 = "<?xml version='1.0' encoding='ISO-8859-1'?>\n"
	tests := []struct {
		name, text string
		want       string // "" if the file is refused
		says       string // a substring of the warnings or the error; "" if there must be none
	}{
		{"byte-order mark", "\ufeff<a>x</a>", `a"x"`, ""},
		{"UTF-16", "\xff\xfe" + utf16("<a>x</a>"), `a"x"`, "f:1: The file is in UTF-16LE"},
		{"UTF-16 cut off", utf16("\n<a>x</a>") + "y", "", "f:2: (1226): Error reading XML file 'f': the file begins as UTF-16LE"},
		{"UTF-16 appended", "<a>x</a>\n" + utf16("<b c='d'/>"), "", "PowerShell"},
		{"NUL between elements", "<a>x</a>\n\x00", `a"x"`, "f:2: Parts of the file may be missing"},
		{"CRLF", "<a>\r\n<description>x\r\ny</description>\r\n</a>", `a"\n"(description"x\ny")`, ""},
		{"CRLF in a pattern", "\r\n<a>x\r\ny</a>", `a"x\ny"`, "f:2: <a> spans lines"},
		{"CR", "\r\r<a>x\ry</a>", `a"x\ny"`, "f:3: <a> spans lines"},
		{"CR as data", "<a>x\ry</a>\n", `a"x\ry"`, ""},
		{"declaration", "<?xml version='1.0'?><a/>", "a", "refuses a file with an XML declaration"},
		{"declared code page", latin1 + "<a>\xfc</a>", `a"ü"`, "XML declaration"},
		{"outdated declaration", latin1 + "<a>ü</a>", `a"ü"`, "XML declaration"},
		{"wrong declaration", "<?xml encoding='UTF-8'?>\n<a>\xfc</a>", "", `f:2: (1226): Error reading XML file 'f': this line can't be read as "UTF-8"`},
		{"declaration as a pattern", `<a>\<?xml?></a>`, `a"\\<?xml?>"`, ""},
		{"DOCTYPE", "<!DOCTYPE a><a/><!-- c --><b/>", "a b", "<!DOCTYPE"},
		{"CDATA", "<a><![CDATA[x]]></a>", "", "CDATA isn't supported"},
		{"CDATA before a comment", "<a><![CDATA[x]]><!-- c --></a>", "a", "CDATA isn't supported"},
		{"Latin-1 in a comment", "<!-- \xfc --><a/>", "a", ""},
		{"Latin-1 in a pattern", "<a>\xfc</a>", `a"\xfc"`, "matches only logs in that code page"},
		{"Latin-1 in a description", "<description>\xfc</description>", `description"\xfc"`, "alerts aren't valid UTF-8"},
		{"capitals that Wazuh accepts", "<RULE ID='1'/>", "RULE[ID=1]", ""},
		{"capitals that Wazuh ignores", "<a Negate='yes' TYPE='b' Offset='c'/>", "a[negate=yes][type=b][offset=c]", `"Negate" is read as "negate", but a 4.7.5 node ignores it`},
		{"capitals that Wazuh rejects", "<Type>IDS</Type><field Name='X' overwrite='Yes'/>", `type"ids" field[name=X][overwrite=yes]`, "node refuses the file"},
		{"variable for a keyword", "<var name='OPT'>no_log</var><options>$OPT</options>", `options"no_log"`, ""},
		{"closed in another case", "<a></A>", "", "same letter case"},
		{"typographic quotes", "<a b=“c”/>", "", "typographic quotes"},
		{"no-break space in a pattern", "<a>x\u00a0y</a>", `a"x\u00a0y"`, "f:1: <a> has a no-break"},
		{"no-break space", "<a\u00a0b='c'></a>", "", "no-break spaces"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			roots, warnings, err := Read("f", []byte(test.text))
			got, said := sketch(roots), fmt.Sprint(warnings, err)
			if got != test.want || (err != nil) != (test.want == "") || !strings.Contains(said, test.says) || test.says == "" && warnings != nil {
				t.Errorf("got  %s, %s\nwant %s, %s", got, said, test.want, test.says)
			}
		})
	}
}

func TestRead_BoundsWarnings(t *testing.T) {
	var text []byte
	for i := range 2 * maxWarnings {
		text = fmt.Appendf(text, "<options>A%d</options>", i)
	}
	if _, warnings, _ := Read("f", text); len(warnings) != maxWarnings {
		t.Errorf("%d warnings", len(warnings))
	}
}
