package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/agents/enrolment"
	"testudo/internal/agents/enrolport"
	"testudo/internal/agents/keystore"
	"testudo/internal/agents/registrar"
	"testudo/internal/cluster/sendsync"
	"testudo/internal/cluster/session"
	"testudo/internal/cluster/why"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/unixsock"
)

// enroller holds the components of the embedded enrolment service. A master issues keys
// itself; a worker forwards requests to its master (docs/enrolment.md).
type enroller struct {
	keys   *keystore.Store   // master only
	master *registrar.Master // master only
	worker *registrar.Worker // worker only
	local  *keystore.Local   // worker only
	socket *registrar.Socket
	port   *enrolport.Server // nil if remote enrolment is disabled
}

// authd is the daemon name to which workers address enrolment requests.
const authd = "authd"

// keysRemoved reports whether client.keys is empty because all agents were removed on
// purpose.
func (e *enroller) keysRemoved() bool { return e.keys != nil && e.keys.Emptied() }

// addKeys opens a master's key store and builds the registrar, which issues keys to new
// agents. It must be called before addMaster, which passes the workers' enrolment
// requests to the registrar.
func (n *Node) addKeys(o Options) (err error) {
	if !n.cfg.EnrolmentEmbedded() {
		return nil
	}
	e := &n.enrol
	e.keys, err = keystore.Open(n.home, keystore.Options{Purge: n.cfg.Auth.Purge, UID: o.UID, GID: o.GID, Log: n.log})
	if err != nil {
		return fmt.Errorf("open agents' keys: %w", err)
	}
	host, err := os.Hostname()
	if err != nil {
		n.log.Warn("Can't read the host name; an agent may be able to enrol under it", "error", err)
	}
	e.master = registrar.NewMaster(registrar.MasterConfig{
		Keys: e.keys, Agents: n.registrarAgents(), Home: n.home, HostName: host, Settings: n.authSettings(),
		InCluster: !n.cfg.Cluster.Disabled, Log: n.log, Metrics: n.metrics, Health: n.board,
	})
	n.group.Add("agents' keys", e.keys.Run)
	n.group.Add("enrolment", e.master.Run)
	return nil
}

// embedded returns the handler for enrolment requests that workers forward, and the
// feature flag that tells workers about it when they connect. Both are nil unless this
// is a master with embedded enrolment.
func (e *enroller) embedded() (daemons map[string]sendsync.Embedded, features []string) {
	if e.master == nil {
		return nil, nil
	}
	return map[string]sendsync.Embedded{authd: e.master.AnswerWorker}, []string{session.FeatureEnrol}
}

// addForwarding builds a worker's registrar, which forwards enrolment requests to the
// master. Its task is added after the cluster's tasks, so that it stops before the
// connection to the master closes.
func (n *Node) addForwarding() {
	if !n.cfg.EnrolmentEmbedded() {
		return
	}
	local := keystore.OpenLocal(n.home)
	local.Log = n.log
	n.enrol.local = local
	n.enrol.worker = registrar.NewWorker(registrar.WorkerConfig{
		Ask: n.api.keys.Ask, Learn: local.Learn,
		MasterHolds: func() bool { return n.api.daemons.PeerHas(session.FeatureEnrol) },
		Settings:    n.authSettings(), Log: n.log, Metrics: n.metrics,
	})
	n.group.Add("new keys", func(ctx context.Context) error { return n.keepNewKeys(ctx, local) })
	n.group.Add("enrolment", n.enrol.worker.Run)
}

// expected returns the agents that have just enrolled at this worker, whose keys may
// still be missing from the client.keys that the master sends.
func (e *enroller) expected() map[agent.ID]bool {
	if e.local == nil {
		return nil
	}
	return e.local.Expected()
}

// ahead reports whether this worker's client.keys differs from the master's only by
// keys that were just enrolled here.
func (e *enroller) ahead() bool { return e.local != nil && e.local.Ahead() }

// keepNewKeys puts newly enrolled keys back into client.keys whenever synchronisation
// overwrites it with an older version from the master. It uses the file watcher if the
// node has one, and otherwise polls every second.
func (n *Node) keepNewKeys(ctx context.Context, local *keystore.Local) error {
	changed := make(chan struct{}, 1)
	if n.agents.watcher == nil {
		return local.Run(ctx, nil)
	}
	watching := make(chan struct{})
	go func() {
		defer close(watching)
		if err := n.agents.watcher.Watch(ctx, changed); err != nil && ctx.Err() == nil {
			n.log.Warn("Can't watch client.keys for changes", "error", err)
		}
	}()
	err := local.Run(ctx, changed)
	<-watching
	return err
}

// addEnrolment opens the enrolment socket and port. Their tasks are added after the
// components that they use, so that they stop first.
func (n *Node) addEnrolment(ctx context.Context, o Options) (err error) {
	if !n.cfg.EnrolmentEmbedded() {
		return nil
	}
	e := &n.enrol
	e.socket, err = registrar.Listen(registrar.SocketConfig{
		Path: filepath.Join(n.cfg.Home, registrar.SocketPath), UID: o.UID, GID: o.GID,
		Answer: e.answer, ReadTime: n.cfg.Auth.ReadTime(), Log: n.log,
	})
	if err != nil {
		return fmt.Errorf("serve enrolment on the local socket: %w%s", err, n.enrolHint(err))
	}
	n.group.Add("enrolment socket", e.socket.Serve)
	if !n.cfg.Auth.RemoteEnrollment {
		return nil
	}
	settings, err := n.portConfig(o)
	if err == nil {
		e.port, err = enrolport.Listen(ctx, settings)
	}
	if err != nil {
		return fmt.Errorf("serve enrolment: %w%s", err, n.enrolHint(err))
	}
	n.group.Add("enrolment port", e.port.Serve)
	return nil
}

func (e *enroller) answer(ctx context.Context, message []byte) []byte {
	if e.worker != nil {
		return e.worker.Answer(ctx, message)
	}
	return e.master.Answer(ctx, message)
}

// enrolHint returns advice to append to an error that keeps enrolment from starting, or
// "" if there is none.
func (n *Node) enrolHint(err error) string {
	switch _, missing := os.Stat(certificate.Path(n.cfg.Home, n.cfg.Auth.Certificate)); {
	case errors.Is(err, syscall.EADDRINUSE), errors.Is(err, unixsock.ErrInUse):
		return "; if that is the wazuh-authd of the installation, set services.enrolment to external in " + config.SettingsPath
	case errors.Is(missing, fs.ErrNotExist):
		return "; 'testudo init --force' makes a certificate where there is none"
	}
	return ""
}

// enrolPortSettings returns the settings of the enrolment port that come from the configuration
// files.
func enrolPortSettings(cfg *config.Config) enrolport.Config {
	auth, set := &cfg.Auth, cfg.Testudo.Enrolment
	c := enrolport.Config{
		Port: auth.Port, IPv6: auth.IPv6, Home: cfg.Home, Certificate: auth.Certificate, Key: auth.CertificateKey,
		ClientCA: auth.AgentCA, VerifyHost: auth.VerifyHost, AutoNegotiate: auth.AutoNegotiate, Ciphers: auth.Ciphers,
		Line: enrolment.LineOptions{
			WantPassword: auth.UsePassword, UseSourceIP: auth.UseSourceIP, Version: cfg.Testudo.Version, AllowHigher: auth.HigherVersions,
		},
		ReadTime: auth.ReadTime(), HandshakeTime: set.HandshakeTime, Connections: set.Connections,
		Rate: float64(set.RatePerAddress), Burst: set.BurstPerAddress,
	}
	if set.Address != "" {
		c.Addresses = []string{set.Address}
	}
	if set.RatePerAddress == 0 {
		c.Rate = -1 // 0 in the settings means no rate limit, which enrolport spells as -1
	}
	return c
}

// portConfig returns the complete configuration of the enrolment port, including its
// password.
func (n *Node) portConfig(o Options) (enrolport.Config, error) {
	c := enrolPortSettings(n.cfg)
	c.Registrar, c.Log, c.Metrics = &n.enrol, n.log, n.metrics
	if !c.Line.WantPassword {
		return c, nil
	}
	own := enrolport.Owner{UID: atomicfile.Keep, GID: o.GID}
	var err error
	c.Line.Password, err = enrolport.Password(n.home, own, n.log.With(logging.Task("Enrolment")))
	return c, err
}

// Register implements enrolport.Registrar.
func (e *enroller) Register(ctx context.Context, r enrolment.Request, from string) (enrolport.Registration, error) {
	if e.worker != nil {
		registration, err := e.worker.Register(ctx, r, from)
		if err != nil {
			return nil, err
		}
		return localRegistration{registration, e.local}, nil
	}
	registration, err := e.master.Register(ctx, r, from)
	if err != nil {
		return nil, err
	}
	return registration, nil
}

// localRegistration is a new agent's registration on a worker, which has already added
// the key to its own client.keys.
type localRegistration struct {
	*registrar.Registration
	local *keystore.Local
}

// Lost implements enrolport.Registration.
func (l localRegistration) Lost(ctx context.Context) {
	l.local.Forget(l.Entry.ID)
	l.Registration.Lost(ctx)
}

// authSettings converts the <auth> section of ossec.conf to enrolment.Settings.
func (n *Node) authSettings() enrolment.Settings {
	a := n.cfg.Auth
	s := enrolment.Settings{
		Port: a.Port, Disabled: a.Disabled, RemoteEnrollment: a.RemoteEnrollment, IPv6: a.IPv6,
		UseSourceIP: a.UseSourceIP, Purge: a.Purge, UsePassword: a.UsePassword,
		VerifyHost: a.VerifyHost, AutoNegotiate: a.AutoNegotiate, Ciphers: a.Ciphers, AgentCA: a.AgentCA,
		Certificate: a.Certificate, Key: a.CertificateKey, AllowHigherVersions: a.HigherVersions,
		Force: enrolment.Force(a.Force),
	}
	if k := a.KeyRequest; k.Present {
		s.KeyRequest = enrolment.KeyRequest{
			Enabled: k.Enabled, ExecPath: k.ExecPath, Socket: k.Socket, Timeout: k.Timeout, Threads: k.Threads, QueueSize: k.QueueSize,
		}
	}
	return s
}

// EnrolmentStatus is the status of the embedded enrolment service, as /status shows it.
type EnrolmentStatus struct {
	Keys int              `json:"keys,omitempty"` // number of agent keys; master only
	Port *enrolport.Stats `json:"port,omitempty"`
	// NoKeys explains why agents can't enrol at this worker. It is empty while they
	// can.
	NoKeys string     `json:"no_keys,omitempty"`
	Since  *time.Time `json:"no_keys_since,omitempty"`
}

func (n *Node) enrolmentStatus() *EnrolmentStatus {
	e := &n.enrol
	if e.socket == nil {
		return nil
	}
	s := &EnrolmentStatus{}
	if e.keys != nil {
		s.Keys = e.keys.Len()
	}
	if e.port != nil {
		stats := e.port.Stats()
		s.Port = &stats
	}
	if e.port != nil && n.worker != nil {
		text, since, _ := why.NoKeys(n.worker, n.api.keys)
		s.NoKeys, s.Since = text, optionalTime(since)
	}
	return s
}

// close releases the port, the socket and the key store. The port and socket are
// normally closed by their tasks, but those never run if New fails.
func (e *enroller) close() error {
	if e.port != nil {
		e.port.Close()
	}
	var errs []error
	if e.socket != nil {
		errs = append(errs, e.socket.Close())
	}
	if e.keys != nil {
		errs = append(errs, e.keys.Close())
	}
	return errors.Join(errs...)
}
