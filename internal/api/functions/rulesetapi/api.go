package rulesetapi

import (
	"sync"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/gctune"
)

// Config describes the node that the functions run on.
type Config struct {
	Home confine.Dir

	// ExternalAnalysis is true if the ruleset is used by Wazuh's own wazuh-analysisd
	// rather than by Testudo's embedded analysis engine. Uploads are then checked more
	// strictly.
	ExternalAnalysis bool

	// Loads returns an error if the ruleset wouldn't load with the given content in a
	// decoder or rule file. If it is nil, only the XML of uploads is checked.
	Loads func(name string, isDecoder bool, content []byte) error

	// CacheBytes limits the total size of the cached files, separately for rules,
	// decoders and lists. The default is 64 MiB.
	CacheBytes int64
	// FileBytes limits the size of a file that is read or uploaded. The default is 16
	// MiB.
	FileBytes int64
	// Files limits the number of files, separately for rules, decoders and lists. The
	// default is 10,000. There may be ten times as many Sigma files.
	Files int
}

// API implements the functions for rules, decoders and lists.
type API struct {
	cfg      Config
	disk     disk // the installation directory
	conf     confFile
	rules    *fileCache[rule]
	sigma    sigmaCache
	decoders *fileCache[decoder]
	lists    *fileCache[list]

	writing     sync.Mutex // serialises uploads and deletions
	readingList sync.Mutex // a parsed list takes ten times the size of its file
}

// New returns an API for the node that cfg describes.
func New(cfg Config) *API {
	if cfg.CacheBytes <= 0 {
		cfg.CacheBytes = gctune.Fit[int64](64 << 20)
	}
	if cfg.FileBytes <= 0 {
		cfg.FileBytes = 16 << 20
	}
	if cfg.Files <= 0 {
		cfg.Files = 10_000
	}
	a := &API{cfg: cfg, disk: disk{cfg.Home, time.Now}}
	limits := cacheLimits{total: cfg.CacheBytes, file: cfg.FileBytes}
	a.rules = newFileCache(limits, parseRules, orderRules)
	a.sigma.files = newFileCache(limits, keepText, nil)
	a.decoders = newFileCache(limits, parseDecoders, orderDecoders)
	a.lists = newFileCache(limits, readList, nil)
	return a
}

// Functions returns the functions to register with the distributed API.
func (a *API) Functions() []dapi.Function {
	list := append(a.ruleFunctions(), a.decoderFunctions()...)
	return append(list, a.listFunctions()...)
}
