package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"testudo/api/client"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
)

func ruleName(number int) string { return fmt.Sprintf("bench_%d.xml", number) }

// ruleContent returns the content of a rule file that is unique to the given number.
func ruleContent(number int) []byte {
	return fmt.Appendf(nil, `<group name="bench,">
  <rule id="%d" level="3">
    <match>benchmark rule %d fires</match>
    <description>A rule of the benchmark.</description>
  </rule>
</group>
`, 200_000+number, number)
}

// uploader uploads rule files through the HTTP API, at one node after the other. Each
// upload is a new file, because overwriting would hide the loss of an earlier one.
type uploader struct {
	clients  []*client.Client
	interval time.Duration
	failures map[string]int

	mu           sync.Mutex
	acknowledged []int // numbers of the files whose upload succeeded
}

// newUploader logs in at every node. rate is the number of uploads per second.
func newUploader(ctx context.Context, f *localcluster.Cluster, rate float64) (*uploader, error) {
	u := &uploader{interval: time.Duration(float64(time.Second) / rate), failures: map[string]int{}}
	defer u.closeIdle()
	for _, n := range f.Nodes() {
		c, err := client.New(client.Config{URL: n.APIURL(), CAFile: n.APICertificate(), User: localcluster.APIUser, Password: f.APIPassword()})
		if err != nil {
			return nil, err
		}
		u.clients = append(u.clients, c)
		if _, err := c.Token(ctx); err != nil {
			return nil, fmt.Errorf("%s: %w", n.Name, err)
		}
	}
	return u, nil
}

func (u *uploader) closeIdle() {
	for _, c := range u.clients {
		c.Close()
	}
}

// run uploads files until ctx ends. It lets the last upload finish.
func (u *uploader) run(ctx context.Context) {
	defer u.closeIdle()
	number := 0
	poll.Every(ctx, u.interval, func() {
		number++
		if err := withTimeout(context.WithoutCancel(ctx), func(ctx context.Context) error { return u.upload(ctx, number) }); err != nil {
			u.failures[failureText(err)]++
		} else {
			u.mu.Lock()
			defer u.mu.Unlock()
			u.acknowledged = append(u.acknowledged, number)
		}
	})
}

// uploaded returns the numbers of the files that were acknowledged so far.
func (u *uploader) uploaded() []int {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Clone(u.acknowledged)
}

// awaitMore waits until more than count uploads have been acknowledged.
func (u *uploader) awaitMore(ctx context.Context, count int) error {
	if err := poll.UntilTrue(ctx, 10*time.Millisecond, func() bool { return len(u.uploaded()) > count }); err != nil {
		return fmt.Errorf("no upload of a rule file succeeds: %w", err)
	}
	return nil
}

func (u *uploader) upload(ctx context.Context, number int) error {
	answer, err := u.clients[number%len(u.clients)].PutRuleFile(ctx, ruleName(number), nil, ruleContent(number))
	if err != nil {
		return err
	}
	return client.Failure(answer.Data.FailedItems)
}

// failureText returns the error text of a failed upload. It leaves out details that vary
// between uploads: the file's name and the port.
func failureText(err error) string {
	if e, ok := errors.AsType[*client.Error](err); ok {
		general := *e
		general.IDs = nil
		return general.Error()
	}
	return "no answer from the node"
}

// check counts the acknowledged files that are missing from any home. Call it after run has
// returned.
func (u *uploader) check(homes []string) Changes {
	return Changes{Acknowledged: len(u.acknowledged), Failures: u.failures, Lost: len(missingRules(u.uploaded(), homes))}
}

// await waits until every home has all files that were acknowledged before the call.
func (u *uploader) await(ctx context.Context, homes []string) error {
	missing := u.uploaded()
	if poll.UntilTrue(ctx, 50*time.Millisecond, func() bool { missing = missingRules(missing, homes); return len(missing) == 0 }) != nil {
		return fmt.Errorf("%d acknowledged rule files are missing", len(missing))
	}
	return nil
}

// missingRules reduces numbers to the files that some home lacks.
func missingRules(numbers []int, homes []string) []int {
	return slices.DeleteFunc(numbers, func(number int) bool {
		return !slices.ContainsFunc(homes, func(home string) bool {
			content, err := os.ReadFile(filepath.Join(home, layout.RulesDir, ruleName(number)))
			return err != nil || !bytes.Equal(content, ruleContent(number))
		})
	})
}
