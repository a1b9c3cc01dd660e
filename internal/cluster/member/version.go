package member

import (
	"fmt"
	"log/slog"

	"testudo/internal/cluster/session"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/release"
	"testudo/internal/platform/logging"
)

// speaks reports whether the master accepts a worker of this version: a supported one, or
// the master's own.
func (m *Master) speaks(version string) bool {
	r, err := release.Parse(version)
	return err == nil && (r.IsSupported() || r == m.cfg.Release.Get())
}

// refusalHint explains error 3031 in the master's log. It is empty for other errors.
func (m *Master) refusalHint(h session.Hello, err error) slog.Attr {
	if fault.From(err).Code != fault.WrongVersion {
		return slog.Attr{}
	}
	return slog.String("hint", fmt.Sprintf("the worker %s has version %s, but this master accepts only %s",
		h.Name, logging.Quote(shortened(h.Version)), release.SupportedRange))
}

// warnOfUntested logs the first worker whose release is newer than all that Testudo knows.
func (m *Master) warnOfUntested(h session.Hello) {
	if r, _ := release.Parse(h.Version); r.IsUntested() && r != m.cfg.Release.Get() {
		m.untested.Do(func() {
			m.memberLog(h.Name).Warn(fmt.Sprintf("The worker has version %s, which this Testudo wasn't tested with. "+
				"It is treated like %s; upgrade Testudo if something fails.", r, release.Newest))
		})
	}
}
