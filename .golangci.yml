version: "2"
run:
  timeout: 30m
  build-tags: [browser, guest, interop]
linters:
  default: standard
  enable:
    - bodyclose
    - copyloopvar
    - errorlint
    - gocritic
    - gosec
    - misspell
    - nilerr
    - nolintlint
    - prealloc
    - revive
    - unconvert
    - unparam
    - usestdlibvars
    - wastedassign
  settings:
    errcheck:
      exclude-functions:
        - (io.Closer).Close
        - (*os.File).Close
        - (*os.Root).Close
        - (net.Conn).Close
    gosec:
      excludes:
        - G104 # unchecked errors are errcheck's
        - G115 # integer conversions: sizes are checked where they come in
        - G301 # the modes of directories and files are the original's
        - G302
        - G304 # files are opened by name: that is the product
        - G306
    misspell:
      locale: UK
      ignore-rules: [synchronized, synchronize, synchronization, synchronizing, monitord, mosquitto, unauthorized, color, serialize, defense, initializing] # the last five are words of HTTP, CSS, SQLite, MITRE and OpenSearch
    revive:
      rules:
        - name: exported
        - name: package-comments
        - name: context-as-argument
        - name: error-naming
        - name: increment-decrement
        - name: var-naming
          arguments: [[], [], [{skipPackageNameChecks: true}]]
  exclusions:
    presets: [std-error-handling]
    generated: disable # so that govet checks generated files too
    rules:
      - path: ^(api/client/generated|internal/api/contract/table)\.go$
        linters: [bodyclose, errcheck, gocritic, gosec, misspell, prealloc, revive, staticcheck, unconvert, unparam, unused, usestdlibvars]
      - path: _test\.go
        linters: [gosec, errcheck, unparam, bodyclose, prealloc, unconvert]
