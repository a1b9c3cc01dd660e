package dapi

import "testudo/internal/platform/admit"

// answers bounds the bytes of all answers that this node holds. One asker may
// hold half of them, or a single one that is larger.
type answers struct {
	admit.Quota[string]
	most int64
}

// hold counts an answer until release is called, or says that there is no room.
func (a *answers) hold(asker string, size int) (release func(), err error) {
	n := int64(size)
	return a.Take(asker, n, func(own, total admit.Usage) error {
		switch {
		case n > a.most:
			return busy("an answer of %d bytes, at most %d", n, a.most)
		case total.Bytes+n > a.most, own.Bytes > 0 && own.Bytes+n > a.most/2:
			return busy("answers of %d bytes are on their way", total.Bytes)
		}
		return nil
	})
}
