package heartbeat

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/credential"
	"testudo/internal/platform/download"
	"testudo/internal/platform/download/weburl"
)

const (
	callTime = 10 * time.Second
	maxReply = 1 << 20

	// unknownCheck is the reply of Healthchecks.io, with status 200, to the URL of a deleted check.
	unknownCheck = "OK (not found)"
)

// target is the service that takes the calls.
type target struct {
	url       string // a secret, except for its server
	transport *http.Transport
}

// CheckFiles returns an error if a file that the settings name is unusable. It makes no call.
func CheckFiles(settings config.Heartbeat) error {
	_, err := targetOf(settings)
	return err
}

// targetOf reads the files of the settings. Its error reveals no part of the URL.
func targetOf(settings config.Heartbeat) (target, error) {
	t := target{url: settings.URL.Reveal()}
	if settings.URLFile != "" {
		line, err := credential.ReadSecret(settings.URLFile)
		if err != nil {
			return target{}, fmt.Errorf("read heartbeat.url_file: %w", err)
		}
		t.url = strings.TrimSpace(line)
	}
	if t.server() == "" {
		return target{}, fmt.Errorf("read %s: %w", settings.URLFile, weburl.ErrInvalid)
	}

	var trust credential.TLS
	if settings.CAFile != "" {
		trust.CAFiles = []string{settings.CAFile}
	}
	tlsConfig, err := trust.Config()
	if err != nil {
		return target{}, err
	}
	t.transport = &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: tlsConfig, DisableKeepAlives: true}
	if address := settings.Proxy.Reveal(); address != "" {
		proxy, _ := url.Parse(address) // config.Load has checked it
		t.transport.Proxy = http.ProxyURL(proxy)
	}
	return t, nil
}

func (t target) server() string { return weburl.Server(t.url) }

// call sends one GET request, and accepts any status from 200 to 299. Its error names only the server.
func (t target) call(ctx context.Context) error {
	client := download.Client{Transport: t.transport, MaxBytes: maxReply, Timeout: callTime}
	var reply bytes.Buffer
	_, err := client.Get(ctx, t.url, download.Version{}, &reply)
	refusal, hasStatus := errors.AsType[*download.StatusError](err)
	switch {
	case hasStatus && refusal.Code/100 == 2:
		return nil
	case err != nil:
		return fmt.Errorf("call %s: %w", t.server(), errors.Unwrap(err)) // Unwrap drops "download from"
	case strings.TrimSpace(reply.String()) == unknownCheck:
		return fmt.Errorf("call %s: the service doesn't know this URL", t.server())
	}
	return nil
}
