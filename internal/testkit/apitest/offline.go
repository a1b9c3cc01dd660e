package apitest

import (
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
)

// downloads is the transport with which nodes fetch packages for agents. It allows only
// loopback addresses, because a test may replace ossec.conf or name any repository in a
// request.
var downloads = &http.Transport{Proxy: onlyLoopback}

// onlyLoopback is an http.Transport.Proxy that refuses requests to other machines.
func onlyLoopback(r *http.Request) (proxy *url.URL, err error) {
	host := r.URL.Hostname()
	if address, _ := netip.ParseAddr(host); !address.IsLoopback() && host != "localhost" {
		err = fmt.Errorf("a test must not contact %s", host)
	}
	return nil, err
}
