package certificate

import (
	"encoding/pem"
	"strings"
	"testing"
)

func TestCleanPEM(t *testing.T) {
	one := string(encode("CERTIFICATE", []byte("content")))
	for name, two := range map[string]string{
		"marks":       "\ufeff" + one + "\ufeff" + one,
		"CR":          strings.ReplaceAll(one+one, "\n", "\r"),
		"indented":    strings.ReplaceAll(one+one, "\n", " \n  "),
		"no line end": strings.TrimSpace(one) + one,
		"UTF-16":      "\xff\xfe" + strings.Join(strings.Split(one+one, ""), "\x00") + "\x00",
	} {
		_, rest := pem.Decode(cleanPEM([]byte(two)))
		if second, _ := pem.Decode(rest); second == nil || string(second.Bytes) != "content" {
			t.Errorf("%s: a block is lost", name)
		}
	}
}
