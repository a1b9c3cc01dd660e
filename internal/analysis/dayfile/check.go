package dayfile

import (
	"fmt"
	"hash/crc32"
	"time"
)

// Check returns six hexadecimal digits that tell an alert from another one at the same offset, as
// after a restore or on a new disk. References contain them, so they must never change between releases.
func Check(raised time.Time, rule, agent int) string {
	sum := crc32.ChecksumIEEE(fmt.Appendf(nil, "%d %d %d", raised.UnixMilli(), rule, agent))
	return fmt.Sprintf("%06x", sum>>8)
}
