package cluster

import (
	"cmp"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"testudo/internal/installation/identity"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/need"
)

// kubeObject is a Kubernetes object, or a part of one.
type kubeObject map[string]any

// valueAt returns the part at a path of keys. A list stands for its first item.
func valueAt[T any](o kubeObject, path string) T {
	var part any = o
	for key := range strings.SplitSeq(path, ".") {
		if list, ok := part.([]any); ok {
			part = list[0]
		}
		parent, _ := part.(kubeObject)
		part = parent[key]
	}
	value, _ := part.(T)
	return value
}

// itemNamed returns the item with this name of the list at a path.
func itemNamed(o kubeObject, path, name string) kubeObject {
	list := valueAt[[]any](o, path)
	return list[slices.IndexFunc(list, func(item any) bool { return item.(kubeObject)["name"] == name })].(kubeObject)
}

// kubelet runs the pods of a release that a real API server has accepted.
type kubelet struct {
	*engine
	objects map[string]kubeObject // by KIND/NAME
	pods    map[string]*container
	founded identity.Fingerprint // the certificate authority of the first cluster

	mu        sync.Mutex
	endpoints []string // the addresses of the ready pods
}

// startAPIServer starts etcd and kube-apiserver, which end with the test's PID namespace.
func (k *kubelet) startAPIServer() {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	token, path := rand.Text(), func(name string) string { return filepath.Join(k.dir, name) }
	check.Must(k.t, err, os.WriteFile(path("tokens"), []byte(token+",test,test,system:masters\n"), 0o600),
		os.WriteFile(path("key"), pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}), 0o600),
		os.WriteFile(path("kubeconfig"), fmt.Appendf(nil, `{current-context: c, contexts: [{name: c, context: {cluster: c, user: c}}], users: [{name: c, user: {token: %s}}],
			clusters: [{name: c, cluster: {server: "https://127.0.0.1:6443", insecure-skip-tls-verify: true}}]}`, token), 0o600))
	for _, cmd := range []*exec.Cmd{
		exec.Command("etcd", "--data-dir="+path("etcd"), "--unsafe-no-fsync"),
		exec.Command("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--advertise-address="+k.gateway, "--cert-dir="+path("certs"),
			"--token-auth-file="+path("tokens"), "--service-account-issuer=test", "--service-account-key-file="+path("key"),
			"--service-account-signing-key-file="+path("key"), "--service-cluster-ip-range=fd00:96::/112"),
	} {
		check.Must(k.t, cmd.Start())
		k.t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	}
	check.Within(k.t, podPatience, func() string {
		out, _ := exec.Command("kubectl", "--kubeconfig="+path("kubeconfig"), "--cache-dir="+path("cache"), "get", "--raw=/readyz").CombinedOutput()
		return problemUnless(string(out) == "ok", "%s", out)
	})
}

// upgrade installs the chart with these values.
func (k *kubelet) upgrade(values kubeObject) {
	text, err := yaml.Marshal(values)
	file := filepath.Join(k.dir, "values.yaml")
	check.Must(k.t, err, os.WriteFile(file, text, 0o600))
	k.output("helm", "upgrade", "--install", "--values="+file, "--set=drainDelaySeconds=1,masters.storeSecret=keys,workers.storeSecret=keys", "testudo", packagingDir+"/helm")
	k.readObjects()
}

// readObjects reads the release's objects, and updates the volumes of ConfigMaps.
func (k *kubelet) readObjects() {
	var list kubeObject
	check.Must(k.t, yaml.Unmarshal([]byte(k.output("kubectl", "get", "-o=yaml", "statefulsets,services,secrets,configmaps")), &list))
	for _, item := range valueAt[[]any](list, "items") {
		k.objects[valueAt[string](item.(kubeObject), "kind")+"/"+valueAt[string](item.(kubeObject), "metadata.name")] = item.(kubeObject)
	}
	k.project("settings", valueAt[kubeObject](k.objects["ConfigMap/testudo"], "data"), 0, 0o644)
}

// project writes files into a volume as the kubelet does: into a hidden directory, with links.
func (k *kubelet) project(volume string, files kubeObject, gid int, mode os.FileMode) string {
	dir, version := k.volume(volume, 0, gid, 0o755), ".."+rand.Text()
	k.volume(volume+"/"+version, 0, gid, 0o755)
	for name, content := range files {
		file := filepath.Join(dir, version, name)
		check.Must(k.t, os.WriteFile(file, []byte(content.(string)), mode), os.Chown(file, 0, gid), os.Chmod(file, mode))
	}
	check.Must(k.t, os.Symlink(version, dir+"/..new"), os.Rename(dir+"/..new", dir+"/..data"))
	for name := range files {
		_ = os.Symlink("..data/"+name, filepath.Join(dir, name)) // it may exist
	}
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if name := entry.Name(); name != version && name != "..data" && files[name] == nil {
			check.Must(k.t, os.RemoveAll(filepath.Join(dir, name)))
		}
	}
	return dir
}

func (k *kubelet) secret(name string) kubeObject {
	decoded := kubeObject{}
	for key, value := range valueAt[kubeObject](k.objects["Secret/"+name], "data") {
		raw, err := base64.StdEncoding.DecodeString(value.(string))
		check.Must(k.t, err)
		decoded[key] = string(raw)
	}
	return decoded
}

// specs returns the specifications of a pod's StatefulSet and of the pod.
func (k *kubelet) specs(pod string) (set, spec kubeObject) {
	set = valueAt[kubeObject](k.objects["StatefulSet/"+pod[:strings.LastIndexByte(pod, '-')]], "spec")
	return set, valueAt[kubeObject](set, "template.spec")
}

// start starts pods at new addresses.
func (k *kubelet) start(pods ...string) {
	for _, pod := range pods {
		set, spec := k.specs(pod)
		service, group := valueAt[string](set, "serviceName"), valueAt[int](spec, "securityContext.fsGroup")
		if !valueAt[bool](k.objects["Service/"+service], "spec.publishNotReadyAddresses") || set["podManagementPolicy"] != "Parallel" {
			k.t.Fatal("pods must start together, and have names before they are ready")
		}
		c := &container{
			name: pod, dnsName: pod + "." + service + ".default.svc.cluster.local", args: []string{"testudo"},
			uid: valueAt[int](spec, "securityContext.runAsUser"), gid: valueAt[int](spec, "securityContext.runAsGroup"),
			readOnly: valueAt[bool](spec, "containers.securityContext.readOnlyRootFilesystem"),
		}
		var unit string
		_, err := fmt.Sscanf(valueAt[string](spec, "containers.resources.limits.memory"), "%d%s", &c.memory, &unit)
		check.Must(k.t, err)
		c.memory <<= map[string]int{"Mi": 20, "Gi": 30}[unit]
		for _, arg := range valueAt[[]any](spec, "containers.args") {
			c.args = append(c.args, arg.(string))
		}
		for _, item := range valueAt[[]any](spec, "containers.env") {
			c.env = append(c.env, valueAt[string](item.(kubeObject), "name")+"="+valueAt[string](item.(kubeObject), "value"))
		}
		for _, item := range valueAt[[]any](spec, "containers.volumeMounts") {
			name := valueAt[string](item.(kubeObject), "name")
			m := mount{target: valueAt[string](item.(kubeObject), "mountPath"), readOnly: valueAt[bool](item.(kubeObject), "readOnly")}
			if name == valueAt[string](set, "volumeClaimTemplates.metadata.name") {
				m.source = k.volume(pod, 0, group, os.ModeSetgid|0o775)
			} else if v := itemNamed(spec, "volumes", name); v["secret"] != nil {
				files := k.secret(valueAt[string](v, "secret.secretName"))
				if only := valueAt[string](v, "secret.items.key"); only != "" {
					files = kubeObject{valueAt[string](v, "secret.items.path"): files[only]}
				}
				m.source = k.project(pod+"-"+name, files, group, os.FileMode(valueAt[int](v, "secret.defaultMode")))
			} else if valueAt[string](v, "configMap.name") == "testudo" {
				m.source = filepath.Join(k.dir, "settings")
			}
			c.mounts = append(c.mounts, m)
		}
		k.pods[pod] = k.engine.start(c)
	}
}

// probe returns the body of a probe's answer, and whether it has succeeded.
func (k *kubelet) probe(pod, kind string) (string, bool) {
	_, spec := k.specs(pod)
	get := valueAt[kubeObject](spec, "containers."+kind+"Probe.httpGet")
	client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	port := valueAt[int](itemNamed(spec, "containers.ports", valueAt[string](get, "port")), "containerPort")
	answer, err := client.Get("http://" + k.pods[pod].at(port) + valueAt[string](get, "path"))
	if err != nil {
		return err.Error(), false
	}
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body)
	return string(body), answer.StatusCode == http.StatusOK
}

// settle waits until all pods pass their probes and form the first cluster. It returns the master.
func (k *kubelet) settle(step string) string {
	k.t.Helper()
	var nodes []*container
	for _, pod := range slices.Sorted(maps.Keys(k.pods)) {
		for _, kind := range []string{"startup", "readiness", "liveness"} {
			check.Within(k.t, podPatience, func() string {
				body, ok := k.probe(pod, kind)
				return problemUnless(ok, "%s: %s fails its %s probe: %s", step, pod, kind, body)
			})
		}
		nodes = append(nodes, k.pods[pod])
		k.route(pod, true)
	}
	master, ca := awaitWhole(k.t, nodes)
	if k.founded = cmp.Or(k.founded, ca); ca != k.founded {
		k.t.Fatalf("%s: this is another cluster", step)
	}
	return master
}

// route adds a pod to the agents' service, or removes it.
func (k *kubelet) route(pod string, ready bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	address := k.pods[pod].at(1514)
	k.endpoints = slices.DeleteFunc(k.endpoints, func(a string) bool { return a == address })
	if ready {
		k.endpoints = append(k.endpoints, address)
	}
}

func (k *kubelet) nextEndpoint() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.endpoints = append(k.endpoints[1:], k.endpoints[0])
	return k.endpoints[0]
}

// stop deletes pods together, in the steps of a graceful termination.
func (k *kubelet) stop(pods ...string) {
	_, spec := k.specs(pods[0])
	for _, pod := range pods {
		k.route(pod, false)
	}
	e2e.Pause(k.t, time.Duration(valueAt[int](spec, "containers.lifecycle.preStop.sleep.seconds"))*time.Second)
	for _, pod := range pods {
		check.Must(k.t, k.pods[pod].cmd.Process.Signal(syscall.SIGTERM))
	}
	for _, pod := range pods {
		k.await(k.pods[pod], time.Duration(valueAt[int](spec, "terminationGracePeriodSeconds"))*time.Second)
		delete(k.pods, pod)
	}
}

// crash ends a pod as if its machine had died, so that no peer is told.
func (k *kubelet) crash(pod string, loseVolume bool) {
	k.output("ip", "link", "delete", k.pods[pod].link)
	k.kill(k.pods[pod])
	if loseVolume {
		check.Must(k.t, os.RemoveAll(filepath.Join(k.dir, pod)))
	}
}

// awaitLog waits until a pod has logged a text.
func (k *kubelet) awaitLog(pod, text string) {
	k.t.Helper()
	check.Within(k.t, podPatience, func() string {
		return problemUnless(strings.Contains(k.pods[pod].logs(), text), "%s hasn't logged %q", pod, text)
	})
}

// awaitFile waits until a file has a text on all pods, or with "" until it is gone.
func (k *kubelet) awaitFile(name, text string) {
	k.t.Helper()
	for pod := range k.pods {
		check.Within(k.t, podPatience, func() string {
			got := fileText(filepath.Join(k.dir, pod), name)
			return problemUnless(strings.Contains(got, text) && (text != "" || got == ""), "%s of %s has %q, want %q", name, pod, got, text)
		})
	}
}

func podRule(text string) string {
	return `<group name="pods,"><rule id="100900" level="5"><match>` + text + `</match><description>Pods</description></rule></group>`
}

// The pods have only IPv6. The tests of Compose have only IPv4.
func TestHelm(t *testing.T) {
	need.Kubernetes.Require(t)
	need.Curl.Require(t)
	e := newEngine(t, "fd00:244::1")
	if e == nil {
		return
	}
	k := &kubelet{engine: e, objects: map[string]kubeObject{}, pods: map[string]*container{}}
	k.output("helm", "lint", "--strict", packagingDir+"/helm")
	k.startAPIServer()
	bucket := k.startBucket()
	values := kubeObject{"workers": kubeObject{"replicas": 1}, "files": kubeObject{"rules/pods.xml": podRule("first")}}
	k.upgrade(values)
	secret, all := k.secret("testudo"), []string{"testudo-0", "testudo-1", "testudo-2", "testudo-worker-0"}
	k.start(all...)
	k.settle("installed")
	k.awaitFile("etc/rules/pods.xml", "first")
	k.awaitLog("testudo-worker-0", "the cgroup's limit of 512 MiB")
	k.awaitOutput("WAZUH_MANAGER=testudo-agents.default.svc.cluster.local ", "agents", "setup", "debian")
	curl := k.checkHTTPInput()

	var homes []string
	for _, pod := range all {
		homes = append(homes, filepath.Join(k.dir, pod))
	}
	keys := enrolWith(t, k.pods["testudo-worker-0"].ip, secret["authd.pass"].(string), homes)
	finish, master := sendAlerts(t, keys, k.forward(1514, k.nextEndpoint), homes), ""
	values["files"], values["settings"] = kubeObject{"rules/pods.xml": "<group"}, kubeObject{"auto_rebalanze": false}
	k.upgrade(values)
	for _, pod := range slices.Backward(all) {
		k.stop(pod)
		k.start(pod)
		k.settle("rolling update with broken files: " + pod)
	}
	finish()
	check.Within(t, podPatience, func() string {
		master = k.settle("broken files")
		status, _ := k.probe(master, "liveness")
		return problemUnless(strings.Contains(status, "mounted-files-held") && strings.Contains(status, "auto_rebalanze"), "%s", status)
	})
	k.awaitFile("etc/rules/pods.xml", "first")
	values["files"], values["settings"] = kubeObject{"rules/pods.xml": podRule("second")}, kubeObject{"auto_rebalance": false}
	k.upgrade(values)
	k.awaitFile("etc/rules/pods.xml", "second")
	k.awaitFile("etc/testudo.yaml", "auto_rebalance: false")

	k.crash(master, false)
	k.start(master)
	master = k.settle("the master at a new address")
	k.crash(master, true)
	k.crash("testudo-worker-0", true)
	k.checkWorkersSecret(master)
	k.start(master, "testudo-worker-0")
	k.settle("the master and a worker without their volumes")

	k.stop(all...)
	check.Must(t, os.RemoveAll(homes[0]))
	k.start("testudo-0")
	k.awaitLog("testudo-0", "doesn't answer")
	values["workers"], values["files"] = kubeObject{"replicas": 2}, kubeObject{}
	k.upgrade(values)
	k.start("testudo-1", "testudo-2", "testudo-worker-0", "testudo-worker-1")
	master = k.settle("all stopped, and the first without its volume")
	k.awaitFile("etc/rules/pods.xml", "")
	k.awaitFile("etc/client.keys", keys[0].Name)

	k.scaleDownAndUp(master)
	k.loseMajority()
	k.lowerMasters(values)
	k.scaleDownWithBucket(values, bucket, curl)
	k.autoscale(curl)
	if !maps.Equal(secret, k.secret("testudo")) {
		t.Error("an upgrade has changed the secrets")
	}
}

// scaleDownAndUp removes both workers, forgets one, and brings them back with their volumes.
func (k *kubelet) scaleDownAndUp(master string) {
	k.stop("testudo-worker-0", "testudo-worker-1")
	if out, err := k.pods[master].exec("testudo", "ctl", "forget", "testudo-worker-1"); err != nil {
		k.t.Fatal(out, err)
	}
	k.start("testudo-worker-0", "testudo-worker-1")
	k.settle("workers scaled down, one forgotten, and up again")
}

// loseMajority destroys the volumes of two members, and promotes the third.
func (k *kubelet) loseMajority() {
	k.crash("testudo-0", true)
	k.crash("testudo-1", true)
	k.start("testudo-0", "testudo-1")
	k.awaitLog("testudo-0", "has no master")
	if out, err := k.pods["testudo-2"].exec("testudo", "ctl", "masters", "promote", "--force", "--yes"); err != nil {
		k.t.Fatal(out, err)
	}
	k.settle("two members without their volumes, and the third promoted")
}

// lowerMasters goes from three master-eligible pods to one, in the steps of docs/containers.md.
func (k *kubelet) lowerMasters(values kubeObject) {
	for _, line := range []string{"masters transfer testudo-0", "forget testudo-2", "forget testudo-1"} {
		check.Within(k.t, podPatience, func() string {
			out, err := k.pods["testudo-0"].exec(strings.Fields("testudo ctl " + line)...)
			return problemUnless(err == nil, "%s: %s", line, out)
		})
	}
	values["masters"] = kubeObject{"replicas": 1}
	k.upgrade(values)
	k.stop("testudo-0", "testudo-1", "testudo-2")
	k.start("testudo-0")
	check.Within(k.t, podPatience, func() string {
		out, _ := k.pods["testudo-0"].exec("testudo", "status")
		return problemUnless(strings.Contains(out, "No node has the alerts"), "the lost volumes have left no gap: %s", out)
	})
	check.Within(k.t, podPatience, func() string {
		out, err := k.pods["testudo-0"].exec("testudo", "alerts", "gaps", "accept", "--all")
		if err == nil {
			out, _ = k.pods["testudo-0"].exec("testudo", "status")
		}
		return problemUnless(strings.Contains(out, "(master)") && strings.Contains(out, "Everything is well"), "%s", out)
	})
}

// checkWorkersSecret checks that the files of a worker's Secret don't lead to a voter's identity.
func (k *kubelet) checkWorkersSecret(absent string) {
	dir, peer := filepath.Join(k.dir, "testudo-worker-0-secrets"), k.pods["testudo-1"]
	if absent == peer.name {
		peer = k.pods["testudo-2"]
	}
	if fileText(dir, "masters") != "" {
		k.t.Error("a worker has the masters' secret")
	}
	for role, want := range map[identity.Role]string{identity.Eligible: "doesn't have this node's secret", identity.Worker: "a plain worker can't replace"} {
		invitation, err := identity.NewStanding(role, fileText(dir, "workers"))
		check.Must(k.t, err)
		check.Within(k.t, podPatience, func() string {
			err := identity.Join(k.t.Context(), invitation.Token("wazuh", []string{peer.at(1516)}), identity.JoinRequest{Name: absent}, func(identity.Joined) error {
				k.t.Fatalf("the workers' secret has joined as %s under a member's name", role)
				return nil
			})
			return problemUnless(strings.Contains(err.Error(), want), "as %s: %v", role, err)
		})
	}
}
