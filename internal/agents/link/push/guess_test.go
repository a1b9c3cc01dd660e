package push

import (
	"crypto/md5"
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"testudo/internal/installation/agent"
)

func TestGuess(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"etc/shared/default": "#default\n", "etc/shared/web": "#web\n", agent.MultigroupDir("default,web"): "#both\n",
	} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name, "merged.mg"), []byte(text), 0o640); err != nil {
			t.Fatal(err)
		}
	}
	home, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer home.Close()
	p := New(Config{Home: home})
	if _, ok := p.Sum("default,web"); !ok { // cache the sum, as a keep-alive from an agent in both groups would
		t.Fatal("the multigroup has no sum")
	}
	for text, want := range map[string][]string{"#web\n": {"web"}, "#both\n": {"default", "web"}, "#other\n": nil} {
		sum := md5.Sum([]byte(text))
		if got, ok := p.Guess(hex.EncodeToString(sum[:])); !slices.Equal(got, want) || ok != (want != nil) {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}
