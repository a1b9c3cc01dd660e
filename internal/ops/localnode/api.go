package localnode

import (
	"crypto/sha256"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"testudo/internal/installation/config"
)

// LoadAPI loads the configuration of the node in dir for a client of its HTTP API. It fails if the
// node has no API, or if api.yaml is invalid.
func LoadAPI(dir string) (*config.Config, error) {
	cfg, _ := config.Load(config.LoadOptions{Home: dir}) // only api.yaml matters
	if cfg.APIError != nil {
		return nil, cfg.APIError
	}
	if _, err := os.Stat(filepath.Join(dir, config.APIConfPath)); errors.Is(err, fs.ErrNotExist) && !cfg.ServesAPI() {
		return nil, fmt.Errorf("the node in %s has no API; add it with 'testudo init --force --api-port 55000'", dir)
	}
	return cfg, nil
}

// APIFingerprint returns the SHA-256 digest of the API's certificate, in hexadecimal.
func APIFingerprint(cfg *config.Config) (string, error) {
	text, err := os.ReadFile(cfg.API.HTTPS.Certificate)
	if err != nil {
		return "", fmt.Errorf("read the certificate of the node's API: %w", err)
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			return fmt.Sprintf("%x", sha256.Sum256(block.Bytes)), nil
		}
	}
	return "", fmt.Errorf("%s has no PEM certificate", cfg.API.HTTPS.Certificate)
}
