package guest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

const repository = "../../.."

// The code blocks of the manual that the tests follow.
var (
	installPackage = quote("install.md", "apt install")
	moveHome       = quote("install.md", "mv /var/ossec /var/lib/testudo")
	moveLogs       = quote("install.md", "mv /var/ossec/logs")
	blockSettings  = quote("active-response.md", "<white_list>")

	composeUp             = quote("containers.md", "cd packaging/compose")
	composeImport         = quote("containers.md", "docker compose cp")
	composeBackup         = quote("containers.md", "-T node1 testudo backup")
	composeRestoreNode    = quote("containers.md", "docker compose stop")
	composeRestoreCluster = quote("containers.md", "-T MASTER testudo restore")
	composeUpgrade        = quote("containers.md", "docker compose build")
	composeRenewRules     = quote("containers.md", "MASTER testudo ruleset install")
	composeOpenSearch     = quote("containers.md", "-f opensearch.yaml")
	composeRestart        = quote("containers.md", "docker compose restart")

	containerStart   = quote("containers.md", "podman build")
	containerJoin    = quote("containers.md", "testudo join")
	containerRestore = quote("containers.md", "podman stop")
	containerDemo    = quote("containers.md", "testudo demo")
)

// step is the only code block of a page that contains a phrase.
type step struct{ page, phrase string }

var steps []step

// quote adds a step to steps.
func quote(page, phrase string) step {
	s := step{page, phrase}
	steps = append(steps, s)
	return s
}

func (s step) text(t *testing.T) string {
	t.Helper()
	blocks := slices.DeleteFunc(codeBlocks(t, s.page), func(block string) bool { return !strings.Contains(block, s.phrase) })
	if len(blocks) != 1 {
		t.Fatalf("docs/%s has %d code blocks with %q, want one", s.page, len(blocks), s.phrase)
	}
	return blocks[0]
}

func codeBlocks(t *testing.T, page string) (blocks []string) {
	text := readFile(t, repository, "docs", page)
	for _, match := range regexp.MustCompile("(?s)```\\w*\n(.*?)```").FindAllStringSubmatch(text, -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	check.Must(t, err)
	return string(data)
}

func TestManual_EveryContainerCommandIsAStep(t *testing.T) {
	followed := map[string]bool{}
	for _, s := range steps {
		followed[s.text(t)] = true
	}
	for _, block := range codeBlocks(t, "containers.md") {
		usesEngine := strings.Contains(block, "docker ") || strings.Contains(block, "podman ")
		if usesEngine && !followed[block] && !strings.Contains(block, "helm ") {
			t.Errorf("no test follows this block of docs/containers.md:\n%s", block)
		}
	}
}
