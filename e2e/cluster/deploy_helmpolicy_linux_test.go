package cluster

import (
	"fmt"
	"testing"

	"testudo/internal/testkit/need"
)

// sourcesOf returns the sources that a network policy lets reach a TCP port, or "anywhere".
func sourcesOf(policy kubeObject, port int) (sources string) {
	for _, rule := range valueAt[[]any](policy, "spec.ingress") {
		rule := rule.(kubeObject)
		for _, ports := range valueAt[[]any](rule, "ports") {
			first := valueAt[int](ports.(kubeObject), "port")
			last := max(first, valueAt[int](ports.(kubeObject), "endPort"))
			switch {
			case port < first || port > last:
			case rule["from"] == nil:
				return "anywhere"
			default:
				sources += fmt.Sprint(rule["from"])
			}
		}
	}
	return sources
}

func TestHelm_NetworkPolicy(t *testing.T) {
	need.Kubernetes.Require(t)
	const name = "NetworkPolicy/testudo"
	const ownPods = "[map[podSelector:map[matchLabels:map[app.kubernetes.io/instance:testudo app.kubernetes.io/name:testudo]]]]"
	for values, metrics := range map[string]string{
		"networkPolicy: null": "[map[podSelector:map[]]]", // as with the values of chart 0.5
		"networkPolicy: {metricsFrom: [{ipBlock: {cidr: 192.0.2.0/24}}]}": "[map[podSelector:map[]] map[ipBlock:map[cidr:192.0.2.0/24]]]",
	} {
		policy := renderObjects(t, values)[name]
		for port, want := range map[int]string{1514: "anywhere", 1515: "anywhere", 1516: ownPods, 5140: "anywhere", 9616: metrics, 55000: "anywhere"} {
			if got := sourcesOf(policy, port); got != want {
				t.Errorf("%s: port %d is open to %q, want %q", values, port, got, want)
			}
		}
	}
	if renderObjects(t, "networkPolicy: {enabled: false}")[name] != nil {
		t.Error("the policy can't be turned off")
	}
}
