package cluster

import (
	"encoding/pem"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"testudo/internal/lab/mocks3"
	"testudo/internal/testkit/check"
)

// awaitOutput repeats a command in the first pod until it succeeds and prints a text. It returns the output.
func (k *kubelet) awaitOutput(text string, args ...string) (out string) {
	k.t.Helper()
	check.Within(k.t, podPatience, func() string {
		var err error
		out, err = k.pods["testudo-0"].exec(append([]string{"testudo"}, args...)...)
		return problemUnless(err == nil && strings.Contains(out, text), "%q lacks %q (%v):\n%s", args, text, err, out)
	})
	return out
}

// startBucket starts a store, puts its keys into a Secret, and returns the setting "bucket".
func (k *kubelet) startBucket() kubeObject {
	store, err := mocks3.Start()
	check.Must(k.t, err)
	k.t.Cleanup(store.Close)
	keys := filepath.Join(k.dir, "bucket.keys")
	check.Must(k.t, os.WriteFile(keys, []byte(store.Grant(mocks3.Policy{}).File()), 0o600))

	const host = "example.com" // the name in httptest's certificate
	secure := httptest.NewTLSServer(store)
	k.t.Cleanup(secure.Close)
	k.resolve(host, k.gateway)
	k.forward(443, secure.Listener.Addr().String)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})
	k.output("kubectl", "create", "secret", "generic", "keys", "--from-file", keys, "--from-literal", "ca.pem="+string(ca))
	return kubeObject{
		"url":              "s3://" + mocks3.Bucket + "/pods",
		"endpoint":         "https://" + host,
		"ca_file":          "/run/secrets/stores/ca.pem",
		"credentials_file": "/run/secrets/stores/bucket.keys",
	}
}

// checkHTTPInput runs the line that "senders add" prints, with each pod behind the API's service.
// It returns that line.
func (k *kubelet) checkHTTPInput() (curl string) {
	curl = regexp.MustCompile(`echo .*`).FindString(k.awaitOutput("testudo-api.default.svc", "senders", "add", "shop"))
	check.Must(k.t, os.WriteFile(filepath.Join(k.dir, "tls.crt"), []byte(k.secret("testudo")["tls.crt"].(string)), 0o600))
	for _, pod := range []string{"testudo-0", "testudo-1", "testudo-2"} {
		k.send(pod, curl)
		k.awaitOutput("203.0.113.7", "alerts", "list", "location:shop", "node:"+pod)
	}
	return curl
}

// send runs a curl line as if the API's service had chosen this pod.
func (k *kubelet) send(pod, curl string) {
	k.output("sh", "-ec", "cd; "+curl+" --fail --retry 30 --noproxy '*' --connect-to '::"+k.pods[pod].at(55000)+"'")
}

// scaleDownWithBucket removes both workers just after they have raised alerts, and brings one back.
func (k *kubelet) scaleDownWithBucket(values, bucket kubeObject, curl string) {
	workers := []string{"testudo-worker-0", "testudo-worker-1"}
	values["settings"] = kubeObject{"bucket": bucket}
	k.upgrade(values)
	k.awaitFile("etc/testudo.yaml", "bucket:")
	k.awaitOutput("Everything is well", "status")
	values["workers"] = kubeObject{"replicas": 0}
	k.upgrade(values)
	for _, pod := range workers {
		k.send(pod, curl+" --insecure") // a worker doesn't get the service's certificate
	}
	k.stop(workers...)
	for _, pod := range workers {
		k.awaitLog("testudo-0", "Forgot the worker "+pod+", which was scaled down.\n")
		k.awaitOutput("203.0.113.7", "alerts", "list", "location:shop", "node:"+pod) // a gap would be exit code 3
	}
	if status := k.awaitOutput("Everything is well", "status"); strings.Contains(status, "testudo-worker") {
		k.t.Errorf("the scale-down has left a remark:\n%s", status)
	}

	values["workers"] = kubeObject{"replicas": 1}
	k.upgrade(values)
	k.start(workers[0])
	k.awaitOutput(workers[0], "status")
	k.awaitOutput("Everything is well", "status")
}

// autoscale leaves the number of workers to an autoscaler, which removes the last one and adds it again,
// with its volume and without.
func (k *kubelet) autoscale(curl string) {
	const pod = "testudo-worker-0"
	gaps := k.awaitOutput("accepted", "alerts", "gaps") // of the lost volumes
	k.output("helm", "upgrade", "--reuse-values", "--set=workers.autoscaled=true", "testudo", packagingDir+"/helm")
	k.readObjects()
	k.stop("testudo-0")
	k.start("testudo-0")
	for _, hasVolume := range []bool{true, false} {
		k.awaitOutput("worker (ephemeral)", "ctl", "nodes")
		k.awaitOutput("Everything is well", "status")
		k.send(pod, curl+" --insecure")
		k.stop(pod)
		if status := k.awaitOutput("Everything is well", "status"); strings.Contains(status, pod) {
			k.t.Errorf("the worker hasn't left:\n%s", status)
		}
		k.awaitOutput("203.0.113.7", "alerts", "list", "location:shop", "node:"+pod)
		if !hasVolume {
			check.Must(k.t, os.RemoveAll(filepath.Join(k.dir, pod)))
		}
		k.start(pod)
	}
	k.awaitOutput("worker (ephemeral)", "ctl", "nodes")
	k.awaitOutput("Everything is well", "status")
	k.awaitOutput(gaps, "alerts", "gaps")
}
