package certificate

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
)

// decryptKey decrypts a private key in PEM form. It returns data unchanged if the key isn't
// encrypted. name is the file's path, for the error message.
func decryptKey(data []byte, name, password string) ([]byte, error) {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "ENCRYPTED PRIVATE KEY" {
			return nil, fmt.Errorf("an encrypted PKCS #8 key isn't supported; convert it with 'openssl pkey -in %s -traditional -aes256 -out NEW_FILE'", name)
		}
		if block.Headers["DEK-Info"] == "" {
			continue
		}
		der, err := x509.DecryptPEMBlock(block, []byte(password)) //nolint:staticcheck // the padding oracle needs an attacker who submits files
		plain := &pem.Block{Type: block.Type, Bytes: der}
		if _, ok := parseKeyBlock(plain); err != nil || !ok {
			return nil, errors.New("the password doesn't decrypt it")
		}
		return pem.EncodeToMemory(plain), nil
	}
	return data, nil
}
