package node

import (
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
)

// This file holds the limits of the cluster protocol that both roles use.

// pushInterval is the minimum interval between two early pushes. Between Testudo nodes,
// changes are pushed early instead of waiting for the next periodic synchronisation.
const pushInterval = time.Second

// sessionConfig returns the settings of a connection to another node, which may upload files
// of up to uploadBytes.
func (s *roleRunner) sessionConfig(uploadBytes int64) session.Config {
	l := s.cfg.Testudo.Limits
	return session.Config{
		Home: s.home, Metrics: s.metrics, Log: s.log,
		RequestTimeout: s.cfg.Intervals.Communication.TimeoutRequest,
		Limits: session.Limits{
			HelloTimeout: l.HelloTimeout, HelloBytes: int(l.HelloBytes), FrameTimeout: l.FrameTimeout,
			DividedMessages: l.DividedMessages, DividedBytes: int64(l.DividedBytes), DividedAge: l.DividedAge,
			Uploads: l.Uploads, UploadBytes: min(uploadBytes, int64(l.UploadBytes)), UploadAge: l.UploadAge,
			Strings: l.Strings, StringBytes: int64(l.StringBytes), StringAge: l.StringAge,
			QueueBytes: int64(l.QueueBytes), TokenAge: l.TokenAge,
		},
	}
}

// bytesPerFile is a generous estimate of the size of one entry in the file list that a
// worker sends, assuming a path of typical length.
const bytesPerFile = 1 << 10

func (s *roleRunner) metadataLimit() config.ByteSize {
	return config.ByteSize(s.cfg.Testudo.Limits.ManifestFiles) * bytesPerFile
}

func (s *roleRunner) manifestLimits() manifest.Limits {
	return manifest.Limits{Entries: s.cfg.Testudo.Limits.ManifestFiles, Bytes: int64(s.metadataLimit())}
}
