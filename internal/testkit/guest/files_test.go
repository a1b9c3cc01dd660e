package guest

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// If both the user and the package have changed a file in /etc, dpkg asks which one to keep. An
// unattended upgrade then fails, even if the package has changed only a comment.
func TestDefaults_StayAsReleased(t *testing.T) {
	digest := sha256.Sum256([]byte(readFile(t, repository, "packaging/testudo.default")))
	if fmt.Sprintf("%x", digest[:8]) != "5be9f62e6f52e231" {
		t.Error("packaging/testudo.default has changed; describe new flags in docs/install.md instead")
	}
}

// Podman doesn't assume a registry.
func TestImages_NameTheirRegistry(t *testing.T) {
	for _, file := range []string{"Containerfile", "packaging/compose/compose.yaml", "packaging/compose/opensearch.yaml"} {
		for _, image := range imagesOf(t, file) {
			if !strings.HasPrefix(image, "docker.io/") {
				t.Errorf("%s: %s lacks its registry", file, image)
			}
		}
	}
}

// imagesOf returns the images that a file of the repository pulls. There is at least one.
func imagesOf(t *testing.T, file string) (images []string) {
	t.Helper()
	name := regexp.MustCompile(`(?:_IMAGE=|image: (?:&\w+ )?)(\w\S+)`)
	for _, match := range name.FindAllStringSubmatch(readFile(t, repository, file), -1) {
		images = append(images, match[1])
	}
	if len(images) == 0 {
		t.Fatalf("%s names no image", file)
	}
	return images
}
