package setupcmd

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
)

// initMastersFlags are the flags of "testudo init" for a cluster that elects its master.
type initMastersFlags struct {
	Masters        []string `placeholder:"NAME=ADDR" group:"For an elected master:" help:"The master-eligible nodes, separated by commas. ADDR is HOST or HOST:PORT. The one with --role master founds the cluster."`
	Witness        []string `placeholder:"NAME=ADDR" group:"For an elected master:" help:"A witness: it votes, but never becomes the master."`
	MastersKeyFile string   `placeholder:"FILE" group:"For an elected master:" help:"Copy etc/masters.key from this file. Default: a new one with --role master."`
}

// list returns the entries of --masters and --witness.
func (f *initMastersFlags) list() ([]config.MasterEntry, error) {
	if len(f.Masters) == 0 && (len(f.Witness) > 0 || f.MastersKeyFile != "") {
		return nil, errors.New("--witness and --masters-key-file need --masters")
	}
	list := make([]config.MasterEntry, 0, len(f.Masters)+len(f.Witness))
	for i, text := range slices.Concat(f.Masters, f.Witness) {
		name, address, ok := strings.Cut(text, "=")
		if !ok {
			return nil, fmt.Errorf("--masters and --witness take NAME=ADDR, not %.80q", text)
		}
		list = append(list, config.MasterEntry{Name: name, Address: address, Witness: i >= len(f.Masters)})
	}
	return list, nil
}

// addMasters adds the list of masters and their key to the settings of a new home.
func (f *initMastersFlags) addMasters(spec *home.Spec, isNew bool) (err error) {
	if spec.Masters, err = f.list(); err != nil || len(spec.Masters) == 0 {
		return err
	}
	if !isNew {
		return fmt.Errorf("--masters is only for a new home; edit %s, or use 'testudo ctl masters add'", layout.Settings)
	}
	var key masterport.Key
	switch {
	case f.MastersKeyFile != "":
		if key, err = masterport.ReadKey(f.MastersKeyFile); err != nil {
			return err
		}
	case spec.Role == string(config.Master):
		_, _ = rand.Read(key[:]) // never fails
	default:
		return nil
	}
	spec.MastersKey = config.Secret(hex.EncodeToString(key[:]))
	return nil
}

// mastersSummary returns the line of init's output about the election, or "".
func mastersSummary(cfg *config.Config) string {
	if _, listed := cfg.OwnMasterEntry(); !listed {
		return ""
	}
	path := filepath.Join(cfg.Home, home.MastersKeyPath)
	if _, err := os.Lstat(path); err != nil {
		return fmt.Sprintf("Before this node starts, copy %s from the first master to %s.", home.MastersKeyPath, path)
	}
	if cfg.Cluster.Role != config.Master {
		return "This node joins the other master-eligible nodes when it starts."
	}
	return "This node founds the cluster once a majority of --masters runs; if that cluster exists, it joins, and the cluster's passwords apply. " +
		"Create the others with --role worker, the same --masters, and --masters-key-file with a copy of " + home.MastersKeyPath + "."
}
