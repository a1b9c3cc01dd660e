package node

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
)

// clients keeps sending enrolments, local API requests and HTTP API requests to one node.
// The only acceptable errors are those that tell the client to retry.
type clients struct {
	site
	node     *instance
	port     *enrolport.Client
	answered [2]atomic.Int64 // counts the successful local and HTTP API requests
	stops    []func()

	mu   sync.Mutex
	keys []agent.Key // the keys of the agents that have enrolled
}

func (s site) startClients(n *instance) *clients {
	port, err := enrolport.NewClient(enrolport.ClientConfig{
		Address: n.enrol.port().Addresses()[0], CA: filepath.Join(n.cfg.Home, layout.EnrolCertificate),
	})
	s.must(err)
	c := &clients{site: s, node: n, port: port}
	c.repeat(func(ctx context.Context, i int) error { return c.enrol(ctx, fmt.Sprint("host", i)) })
	c.repeat(c.askLocalSocket)
	c.repeat(c.askAPI)
	return c
}

func (c *clients) repeat(request func(ctx context.Context, i int) error) {
	c.stops = append(c.stops, c.background(func(ctx context.Context) {
		for i := 0; lifecycle.Sleep(ctx, 5*time.Millisecond); i++ {
			if err := request(ctx, i); err != nil && ctx.Err() == nil && !canRepeat(err) {
				c.Errorf("a request failed with %v", err)
			}
		}
	}))
}

func canRepeat(err error) bool {
	return errcode.Has(err, errcode.MasterChanged) || errcode.Has(err, errcode.NotConnected) ||
		strings.Contains(err.Error(), enrolment.NoMaster().Text) ||
		strings.Contains(err.Error(), enrolment.Refused(enrolment.CodeSuperseded).Text) ||
		strings.Contains(err.Error(), enrolment.Refused(enrolment.CodeMasterChanged).Text)
}

func (c *clients) stop() {
	for _, stop := range c.stops {
		stop()
	}
}

// awaitAnswers waits until both kinds of API request have succeeded again.
func (c *clients) awaitAnswers() {
	for i := range c.answered {
		before := c.answered[i].Load()
		c.await("requests succeed again", func() bool { return c.answered[i].Load() > before || c.Failed() })
	}
}

func (c *clients) enrol(ctx context.Context, name string) error {
	key, err := c.port.Enrol(ctx, enrolment.Request{Name: name, Version: "v4.7.5"}, agent.Secret{})
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.keys = append(c.keys, key)
	return nil
}

func (c *clients) askLocalSocket(ctx context.Context, _ int) error {
	request := apiRequest("get_agents_summary_status", "local_master", "{}")
	answer, err := localsock.Ask(ctx, filepath.Join(c.node.cfg.Home, home.LocalSocket), localsock.ClientOptions{}, "dapi", []byte(request))
	if err != nil {
		return err
	}
	outcome, err := result.Decode(answer, result.Limits{})
	if err != nil {
		return err
	} else if outcome.Err != nil {
		return outcome.Err
	}
	c.answered[0].Add(1)
	return nil
}

func (c *clients) askAPI(ctx context.Context, _ int) error {
	answer := c.node.roles.Call(ctx, &dapi.Request{
		Function: dapi.Callable("wazuh.agent", "get_agents_summary_status"), Type: dapi.LocalMaster, Permissions: rbac.All(),
	})
	defer answer.Done()
	if answer.Err != nil {
		return answer.Err
	}
	c.answered[1].Add(1)
	return nil
}
