# Settings of oapi-codegen. Paths are relative to api/client.
package: client
output: generated.go
generate:
  models: true
  client: true
output-options:
  name-normalizer: ToCamelCaseWithInitialisms
  additional-initialisms: [SCA, MD5, MTU, PID, DHCP]
  resolve-type-name-collisions: true
  prefer-skip-optional-pointer: true
  prefer-skip-optional-pointer-with-omitzero: true
  exclude-tags: [Vulnerability]
  exclude-operation-ids: [logIn, logInWithGet, logInRunAs] # the Client logs in by itself
  overlay:
    path: generate/overlay.yaml
  type-mapping:
    number:
      default: {type: float64}
  # The stock templates write about a hundred lines for each operation. Ours write a
  # call of the shared code in request.go.
  user-templates:
    client.tmpl: generate/client.tmpl
    param-types.tmpl: generate/params.tmpl
    typedef.tmpl: generate/types.tmpl
    client-with-responses.tmpl: generate/nothing.tmpl
    request-bodies.tmpl: generate/nothing.tmpl
    imports.tmpl: |
      // Code generated from api/openapi.yaml by oapi-codegen. DO NOT EDIT.

      package {{.PackageName}}

      import (
        "context"
        "encoding/json"
        "fmt"
        "time"
      )
