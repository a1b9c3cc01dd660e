package daily

import (
	"crypto/md5"  //nolint:gosec // Wazuh's format includes MD5 as well as SHA-256
	"crypto/sha1" //nolint:gosec // Wazuh's format includes SHA-1 as well
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"io"
	"strings"

	"testudo/internal/analysis/dayfile"
)

// Digest computes the checksums of a day's text.
type Digest struct {
	io.Writer
	hashes [len(labels)]hash.Hash
}

// NewDigest returns the Digest of an empty text.
func NewDigest() Digest {
	hashes := [...]hash.Hash{md5.New(), sha1.New(), sha256.New()} //nolint:gosec // see the imports
	return Digest{io.MultiWriter(hashes[0], hashes[1], hashes[2]), hashes}
}

func (d Digest) sums() (s sums) {
	for i, h := range d.hashes {
		s[i] = hex.EncodeToString(h.Sum(nil))
	}
	return s
}

// Seal is the text of a day's checksum file.
type Seal string

func (s Seal) sums() sums {
	d := NewDigest()
	_, _ = io.WriteString(d, string(s)) // a hash can't fail
	return d.sums()
}

// Covers reports whether s has the checksums of a text.
func (s Seal) Covers(text Digest) bool {
	f, err := parseSumFile(string(s))
	if err != nil {
		return false
	}
	isEmpty := text.sums() == NewDigest().sums()
	return f.current.matches(text.sums()) || isEmpty && f.current.matches(noSums)
}

// Renewed returns s with the checksums of another text. A damaged s stays as it is.
func (s Seal) Renewed(text Digest) Seal {
	f, err := parseSumFile(string(s))
	if err != nil {
		return s
	}
	f.current.sums = text.sums()
	return Seal(f.String())
}

// PreviousDay returns the day to which s is chained, as in dayfile.ID, or 0 if s is damaged.
func (s Seal) PreviousDay() int {
	f, _ := parseSumFile(string(s))
	elements := strings.Split(f.chained.name, "/")
	name := strings.Join(elements[max(len(elements)-3, 0):], "/")
	return dayfile.IDOf(name).Day
}

// Rechained returns s chained to after, if s is chained to before. So a broken chain stays broken.
func (s Seal) Rechained(before, after Seal) Seal {
	f, err := parseSumFile(string(s))
	if err != nil || before == after || !f.chained.matches(before.sums()) {
		return s
	}
	f.chained.sums = after.sums()
	return Seal(f.String())
}
