package node

import (
	"context"

	"testudo/internal/api/functions"
	"testudo/internal/cluster/integrity"
	"testudo/internal/files/bundle"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/node/filecheck"
)

func integrityMaster(n *Node) *integrity.Master {
	own, com, set := n.cfg.Intervals.Master, n.cfg.Intervals.Communication, n.cfg.Testudo
	var checker integrity.Checker
	if set.Integrity.HoldBroken {
		checker = filecheck.New(n.cfg, !n.mergesAlone())
	}
	n.files = integrity.NewMaster(integrity.MasterConfig{
		Node: n.cfg.Cluster.NodeName, Version: set.Version, Items: n.cfg.Items,
		Recalculate: own.RecalculateIntegrity, MaxLocked: own.MaxLockedIntegrityTime, ReceiveTimeout: com.TimeoutReceivingFile,
		MaxZip: com.MaxZipSize, MinZip: com.MinZipSize, Tolerance: com.ZipLimitTolerance, Level: com.CompressLevel,
		Limits: n.manifestLimits(), Watch: set.Integrity.Watch,
		HoldShrink: set.Integrity.HoldShrink, ShrinkRatio: set.Integrity.ShrinkRatio, Decision: n.states.TakeShrinkDecision, Held: n.states.SetHeld,
		KeysRemoved: n.enrol.keysRemoved, Members: n.agents.members, Checker: checker,
		Home: n.home, States: n.states, Health: n.board, Metrics: n.metrics, Log: n.log,
	}, n.tree, n.spool)
	return n.files
}

// mergesAlone reports whether this master is the only writer of the merged.mg files,
// with no Wazuh daemon writing them too.
func (n *Node) mergesAlone() bool {
	return n.cfg.AgentDBEmbedded() && n.cfg.Shared.Merge && n.cfg.Testudo.Services.Listener != config.External
}

// agentConfCheck returns the function that keeps a broken agent.conf out of merged.mg,
// or nil if that check is disabled. It also returns nil if a Wazuh daemon writes
// merged.mg too, because the two would keep overwriting each other's files.
func (n *Node) agentConfCheck() func([]byte) error {
	if !n.cfg.Testudo.Integrity.HoldBroken || !n.mergesAlone() {
		return nil
	}
	return filecheck.AgentConf
}

// uploadCheck returns the function that keeps broken rules and decoders from being
// uploaded, or nil if broken files are allowed.
func (n *Node) uploadCheck() func(name string, isDecoder bool, content []byte) error {
	if !n.cfg.Testudo.Integrity.HoldBroken {
		return nil
	}
	return func(name string, isDecoder bool, content []byte) error {
		return filecheck.Upload(n.cfg, name, isDecoder, content)
	}
}

func integrityWorker(n *Node) *integrity.Worker {
	com, set := n.cfg.Intervals.Communication, n.cfg.Testudo
	if err := integrity.ForgetReleased(n.home); err != nil {
		n.log.Warn("Can't delete the copies of files that this node kept as a master; delete them by hand.", "error", err)
	}
	var ahead integrity.Ahead
	if n.cfg.EnrolmentEmbedded() {
		ahead = integrity.Ahead{Path: home.KeysPath, Is: n.enrol.ahead}
	}
	var backupAgents func(context.Context) (string, error)
	if n.agents.store != nil {
		backupAgents = n.agents.store.Backup
	}
	return integrity.NewWorker(integrity.WorkerConfig{
		Node:     n.cfg.Cluster.NodeName,
		Interval: n.cfg.Intervals.Worker.SyncIntegrity, Rescan: n.cfg.Intervals.Master.RecalculateIntegrity, ReceiveTimeout: com.TimeoutReceivingFile, Level: com.CompressLevel,
		Watch: set.Integrity.Watch,
		Package: bundle.Limits{
			Members: set.Limits.ManifestFiles + 1, MemberBytes: int64(set.Limits.BundleBytes), TotalBytes: int64(set.Limits.BundleBytes),
		},
		Limits: n.manifestLimits(), Ahead: ahead, Checker: filecheck.New(n.cfg, false),
		Home: n.home, BackupAgents: backupAgents,
		States: n.states, Health: n.board, Metrics: n.metrics, Log: n.log,
	}, n.tree)
}

// awaitedFiles returns what the API needs to wait for the workers' files, or nil on a
// worker.
func (n *Node) awaitedFiles() functions.Files {
	if n.files == nil {
		return nil
	}
	return workersFiles{n.files, n}
}

// workersFiles implements functions.Files.
type workersFiles struct {
	*integrity.Master
	n *Node
}

func (w workersFiles) Absent() (names []string) {
	for _, d := range w.n.master.Absent() {
		names = append(names, d.Name)
	}
	return names
}
