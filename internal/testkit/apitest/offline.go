package apitest

import (
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
)

// Downloads is the HTTP transport with which nodes fetch upgrade packages for agents. It
// refuses all but loopback addresses, so that no repository named in a test's ossec.conf or
// request can cause real network traffic.
var Downloads = &http.Transport{Proxy: onlyLoopback}

// onlyLoopback is an http.Transport.Proxy that refuses requests to other machines.
func onlyLoopback(r *http.Request) (proxy *url.URL, err error) {
	host := r.URL.Hostname()
	if address, _ := netip.ParseAddr(host); !address.IsLoopback() && host != "localhost" {
		err = fmt.Errorf("a test must not contact %s", host)
	}
	return nil, err
}
