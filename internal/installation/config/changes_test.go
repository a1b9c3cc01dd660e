package config

import (
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

// alter gives v another value.
func alter(t *testing.T, v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.String:
		v.SetString(v.String() + "x")
	case reflect.Int, reflect.Int64:
		v.SetInt(v.Int() + 1)
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(v.Uint() + 1)
	case reflect.Float64:
		v.SetFloat(v.Float() + 1)
	case reflect.Slice:
		v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
	case reflect.Array:
		alter(t, v.Index(0))
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.Zero(v.Type().Key()), reflect.Zero(v.Type().Elem()))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case reflect.Interface:
		v.Set(reflect.ValueOf(errors.New("wrong")))
	default:
		t.Fatalf("can't alter a %s", v.Type())
	}
}

// A change of any exported field has a name, so that no setting can be forgotten.
func TestChanges_NamesEveryField(t *testing.T) {
	old, ignored := Default("home"), []string(nil)
	var visit func(path string, index []int, of reflect.Type)
	visit = func(path string, index []int, of reflect.Type) {
		if of.Kind() == reflect.Struct {
			for f := range of.Fields() {
				if f.IsExported() {
					visit(path+"."+f.Name, slices.Concat(index, f.Index), f.Type)
				}
			}
			return
		}
		next := Default("home")
		alter(t, reflect.ValueOf(next).Elem().FieldByIndex(index))
		if names := old.Changes(next); names == nil {
			ignored = append(ignored, path)
		} else if len(names) != 1 || names[0] == "" || strings.HasPrefix(names[0], "testudo") {
			t.Errorf("%s has the names %q", path, names)
		}
	}
	visit("", nil, reflect.TypeFor[Config]())
	if want := []string{".HasIdentity", ".Analysis.Release"}; !slices.Equal(ignored, want) { // neither is a setting
		t.Errorf("changes of %q go unnoticed", ignored)
	}
}

func TestChanges_Names(t *testing.T) {
	old, next := Default(""), Default("")
	old.Remote.Secure, next.Remote.Secure = &RemotePort{}, &RemotePort{LocalIP: netip.IPv6Loopback()}
	old.Analysis.Responses, next.Analysis.Responses = []ActiveResponse{{Line: 1}}, []ActiveResponse{{Line: 2}}
	next.Cluster.Key, next.Cluster.Role, next.API.Port, next.Analysis.StatsLevel, next.Debug = "secret", Worker, 1, 9, 1
	want := []string{"api.port", "cluster.key", "cluster.node_type", "global.stats", "remote.secure.local_ip", "wazuh_clusterd.debug"}
	if got := old.Changes(next); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	mixed := old.With(next, func(c *Config) []any { return []any{&c.Cluster, &c.API, &c.Debug} })
	if got := mixed.Changes(next); !slices.Equal(got, want[3:5]) || old.Debug != 0 {
		t.Errorf("after With: %q", got)
	}
}

// A service that the node has left to a daemon, or that the files assign otherwise, doesn't
// make its sections look changed.
func TestReread_KeepsServices(t *testing.T) {
	home := t.TempDir()
	check.Must(t, os.Mkdir(filepath.Join(home, "etc"), 0o770), os.WriteFile(filepath.Join(home, ConfPath), []byte(`<ossec_config>
<cluster><disabled>no</disabled><key>`+strings.Repeat("k", 32)+`</key><nodes><node>127.0.0.1</node></nodes></cluster>
<remote><connection>secure</connection></remote><alerts><log_alert_level>9</log_alert_level></alerts></ossec_config>`), 0o640))
	loaded, problems := Load(LoadOptions{Home: home})
	check.Must(t, Error(problems), os.WriteFile(filepath.Join(home, layout.Settings), []byte("services: {analysis: external}\n"), 0o640))
	running := loaded.WithExternal(ListenerService)
	next, problems := running.Reread()
	if got := running.Changes(next); !slices.Equal(got, []string{"services.analysis"}) || HasErrors(problems) {
		t.Errorf("changes %q, problems %v", got, problems)
	}
}
