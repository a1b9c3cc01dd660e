package cluster

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"testudo/internal/testkit/need"
)

const proxyValues = `
proxy: {urlSecret: login, noProxy: [opensearch], ca: "-----BEGIN CERTIFICATE-----\n"}
extraEnv: [{name: AWS_REGION, value: eu-west-1}]
extraVolumes: [{name: share, emptyDir: {}}]
extraVolumeMounts: [{name: share, mountPath: /mnt/share}]
`

func renderChart(values string) ([]byte, error) {
	cmd := exec.Command("helm", "template", "--values=-", "testudo", packagingDir+"/helm")
	cmd.Stdin = strings.NewReader(values)
	return cmd.CombinedOutput()
}

// renderObjects returns the chart's objects, by "KIND/NAME".
func renderObjects(t *testing.T, values string) map[string]kubeObject {
	t.Helper()
	text, err := renderChart(values)
	if err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	objects := map[string]kubeObject{}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for o := (kubeObject{}); decoder.Decode(&o) == nil; o = (kubeObject{}) {
		objects[valueAt[string](o, "kind")+"/"+valueAt[string](o, "metadata.name")] = o
	}
	return objects
}

func TestHelm_Proxy(t *testing.T) {
	need.Kubernetes.Require(t)
	objects := renderObjects(t, proxyValues)
	for _, set := range []string{"testudo", "testudo-worker"} {
		pod := valueAt[kubeObject](objects["StatefulSet/"+set], "spec.template.spec")
		authority := valueAt[string](itemNamed(pod, "volumes", "proxy-ca"), "configMap.name")
		for _, c := range []struct {
			in         kubeObject
			path, want string
		}{
			{itemNamed(pod, "containers.env", "HTTPS_PROXY"), "valueFrom.secretKeyRef.name", "login"},
			{itemNamed(pod, "containers.env", "NO_PROXY"), "value", ",.svc,.cluster.local,"},
			{itemNamed(pod, "containers.env", "NO_PROXY"), "value", ",opensearch"},
			{itemNamed(pod, "containers.env", "SSL_CERT_DIR"), "value", "/etc/ssl/certs:/etc/proxy-ca"},
			{itemNamed(pod, "containers.volumeMounts", "proxy-ca"), "mountPath", "/etc/proxy-ca"},
			{objects["ConfigMap/"+authority], "kind", "ConfigMap"},
			{itemNamed(pod, "containers.env", "AWS_REGION"), "value", "eu-west-1"},
			{itemNamed(pod, "containers.volumeMounts", "share"), "mountPath", "/mnt/share"},
			{itemNamed(pod, "volumes", "share"), "name", "share"},
		} {
			if !strings.Contains(valueAt[string](c.in, c.path), c.want) {
				t.Errorf("%s: %v lacks %q at %s", set, c.in, c.want, c.path)
			}
		}
	}

	for values, want := range map[string]string{
		`proxy: {url: "http://user:hush@proxy"}`: "proxy.urlSecret",
		`proxy: {ca: company.crt}`:               "--set-file",
		`{proxy: null, extraEnv: null}`:          "kind: StatefulSet", // as with the values of chart 0.4
	} {
		text, _ := renderChart(values)
		if !bytes.Contains(text, []byte(want)) || bytes.Contains(text, []byte("hush@")) {
			t.Errorf("%s: got %s", values, text)
		}
	}
}
