package spelling

import "testing"

func TestSuggest(t *testing.T) {
	known := []string{"status", "stop", "db", "completion", "web-04", "web-03", "web-02", "web-01", "web-01"}
	for word, want := range map[string]string{
		"stauts":    "; did you mean status?",
		"sotp":      "; did you mean stop?",
		"STOP":      "; did you mean stop?",
		"compl":     "; did you mean completion?",
		"kompleton": "; did you mean completion?",
		"web02":     "; did you mean web-02?",
		"web-09":    "; did you mean web-01 or web-02 or web-03?",
		"xy":        "",
		"s":         "",
		"":          "",
		"restore":   "",
	} {
		if got := Suggest(word, known); got != want {
			t.Errorf("Suggest(%q) = %q, want %q", word, got, want)
		}
	}
}
