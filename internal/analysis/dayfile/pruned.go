package dayfile

import (
	"time"

	"testudo/internal/platform/statefile"
)

// PartsPerLimit is the number of uncompressed files that fill retention.max_size. A retention can't
// delete an open file, so the journal cuts each at this fraction of the limit.
const PartsPerLimit = 32

// PrunedVersion is the version of the file that holds a Pruned.
const PrunedVersion = 1

// Pruned names the last file of a Series that was deleted on purpose. The earlier files went before it.
type Pruned struct {
	Version int       `json:"version"`
	File    ID        `json:"file"`
	Until   time.Time `json:"until"` // no deleted record is newer
}

// PrunedFile describes the file of the series' Pruned. Only the JSON series have one. It lies
// beside the dated files, so that it moves with them.
func (s Series) PrunedFile() statefile.File[Pruned] {
	return statefile.File[Pruned]{Name: s.Dir + "/.pruned", Mode: 0o640, Version: PrunedVersion}
}
