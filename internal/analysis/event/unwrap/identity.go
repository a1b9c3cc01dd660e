package unwrap

import (
	"cmp"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
)

// FieldNames lists the fields that describe a container's line, whichever decoder matches it.
var FieldNames = [...]string{"container.name", "container.id", "container.pod", "container.namespace", "container.stream"}

// identity names a container. Unknown parts are empty.
type identity struct{ name, id, pod, namespace string }

// AppendFields appends the FieldNames whose values the entry or its location reveals.
func (o *Output) AppendFields(dst []event.DynamicField, location string) []event.DynamicField {
	path, attrs := identityInPath(location), identityInAttrs(o.attrs)
	for i, value := range [len(FieldNames)]string{
		cmp.Or(path.name, strings.TrimPrefix(o.name, "/"), attrs.name),
		path.id,
		cmp.Or(path.pod, attrs.pod),
		cmp.Or(path.namespace, attrs.namespace),
		o.Stream,
	} {
		if value != "" {
			dst = append(dst, event.DynamicField{Name: FieldNames[i], Value: value})
		}
	}
	return dst
}

// identityInPath reads the paths that Docker and the kubelet use:
//
//	ID/ID-json.log
//	containers/POD_NAMESPACE_NAME-ID.log
//	pods/NAMESPACE_POD_UID/NAME/0.log
func identityInPath(path string) identity {
	dir, file := cutLast(path, `/\`)
	if id, _, ok := strings.Cut(file, "-json.log"); ok && isID(id) {
		return identity{id: id}
	}
	prefix, id := cutLast(strings.TrimSuffix(file, ".log"), "-")
	if isID(id) && strings.Count(prefix, "_") == 2 {
		pod, rest, _ := strings.Cut(prefix, "_")
		namespace, name, _ := strings.Cut(rest, "_")
		return identity{name: name, id: id, pod: pod, namespace: namespace}
	}
	dir, name := cutLast(dir, `/\`)
	dir, names := cutLast(dir, `/\`)
	if !strings.HasSuffix(dir, "pods") || strings.Count(names, "_") != 2 {
		return identity{}
	}
	namespace, rest, _ := strings.Cut(names, "_")
	pod, _, _ := strings.Cut(rest, "_")
	return identity{name: name, pod: pod, namespace: namespace}
}

// cutLast splits text at the last of the separators. Without a separator, before is empty.
func cutLast(text, separators string) (before, after string) {
	at := strings.LastIndexAny(text, separators)
	return text[:max(at, 0)], text[at+1:]
}

func isID(text string) bool {
	const shortID = 12
	return len(text) >= shortID && strings.Trim(text, "0123456789abcdef") == ""
}

// identityInAttrs reads the results of Docker's log options "tag" and "labels".
func identityInAttrs(attrs string) (c identity) {
	if attrs == "" {
		return c
	}
	var tag, service string
	s := jsontext.NewScanner(attrs, jsontext.Lenient)
	for s.Enter('{'); s.More('}'); {
		name := s.Key()
		value := stringValue(&s)
		switch name {
		case "io.kubernetes.container.name":
			c.name = value
		case "io.kubernetes.pod.name":
			c.pod = value
		case "io.kubernetes.pod.namespace":
			c.namespace = value
		case "tag":
			tag = value
		case "com.docker.compose.service", "com.docker.swarm.service.name":
			service = value
		}
	}
	c.name = cmp.Or(c.name, tag, service)
	return c
}
