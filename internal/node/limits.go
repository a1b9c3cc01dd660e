package node

import (
	"math"
	"runtime"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/platform/gctune"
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
			DividedMessages: l.DividedMessages, DividedBytes: dividedBytes(s.cfg), DividedAge: l.DividedAge,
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

// correlationBytes returns each processor's memory for the counts of rules. Under a memory limit,
// the processors divide two queues' memory among them, unless the operator has set another size.
func correlationBytes(cfg *config.Config) int64 {
	size := int64(cfg.Testudo.Correlation.MemoryBytes)
	if cfg.Testudo.Correlation.MemoryBytes != config.Default("").Testudo.Correlation.MemoryBytes {
		return size
	}
	processors := int64(runtime.GOMAXPROCS(0))
	return min(size, 2*gctune.Fit(size*processors)/processors)
}

// fitted returns the bytes that a setting allows. Under a memory limit, a setting at its default
// shrinks to queues times the size that gctune.Fit allows. A value that the operator has set stays.
func fitted(set, usual config.ByteSize, queues float64) int64 {
	if set != usual {
		return int64(set)
	}
	queueBytes := gctune.Fit[int64](math.MaxInt64)
	return int64(min(float64(set), queues*float64(queueBytes)))
}

// answerBytes returns the memory for answers of the API.
func answerBytes(cfg *config.Config) int64 {
	return fitted(cfg.Testudo.Requests.AnswerBytes, config.Default("").Testudo.Requests.AnswerBytes, 1)
}

// dividedBytes returns the limit of a peer's divided messages, which take three times their size.
func dividedBytes(cfg *config.Config) int64 {
	return fitted(cfg.Testudo.Limits.DividedBytes, config.Default("").Testudo.Limits.DividedBytes, 6)
}

// localMessageBytes returns the limit of a request on the local socket. A list of ids takes twenty
// times its size.
func localMessageBytes(cfg *config.Config) int64 {
	return fitted(cfg.Testudo.Local.MessageBytes, config.Default("").Testudo.Local.MessageBytes, 0.75)
}
