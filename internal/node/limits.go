package node

import (
	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/platform/proxy"
)

func (n *Node) sessionConfig(uploadBytes int64) session.Config {
	l := n.cfg.Testudo.Limits
	return session.Config{
		Key: n.key, Home: n.home, Metrics: n.metrics, Log: n.log,
		RequestTimeout: n.cfg.Intervals.Communication.TimeoutRequest,
		Limits: session.Limits{
			HelloTimeout: l.HelloTimeout, HelloBytes: int(l.HelloBytes), FrameTimeout: l.FrameTimeout,
			DividedMessages: l.DividedMessages, DividedBytes: int64(l.DividedBytes), DividedAge: l.DividedAge,
			Uploads: l.Uploads, UploadBytes: min(uploadBytes, int64(l.UploadBytes)), UploadAge: l.UploadAge,
			Strings: l.Strings, StringBytes: int64(l.StringBytes), StringAge: l.StringAge,
			QueueBytes: int64(l.QueueBytes), TokenAge: l.TokenAge,
		},
	}
}

// proxyGate returns the reader of PROXY headers for the named port.
func (n *Node) proxyGate(port string) *proxy.Gate {
	return &proxy.Gate{Port: port, Trusted: n.cfg.Testudo.TrustedProxies, Metrics: n.metrics, Log: n.log}
}

// bytesPerFile is a generous estimate of the size of one entry in the file list that a
// worker sends, assuming a path of typical length.
const bytesPerFile = 1 << 10

func (n *Node) metadataLimit() config.ByteSize {
	return config.ByteSize(n.cfg.Testudo.Limits.ManifestFiles) * bytesPerFile
}

func (n *Node) manifestLimits() manifest.Limits {
	return manifest.Limits{Entries: n.cfg.Testudo.Limits.ManifestFiles, Bytes: int64(n.metadataLimit())}
}
