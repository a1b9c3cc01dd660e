{{- $name := include "testudo.name" . }}
{{- if not .Values.existingConfigMap }}
{{- if hasKey .Values.files "testudo.yaml" }}
{{- fail "put the content of testudo.yaml under settings, not under files" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "testudo.labels" . | nindent 4 }}
data:
  testudo.yaml: {{ with .Values.settings }}{{ printf "%s\n" (toYaml .) | toJson }}{{ else }}"# No settings. An empty file would be held back.\n"{{ end }}
  {{- if not (include "testudo.autoscaled" .) }}
  worker-pods: "{{ $name }}-worker {{ int .Values.workers.replicas }}" # the master forgets further ones
  {{- end }}
  {{- range $path, $content := .Values.files }}
  {{- if not (kindIs "invalid" $content) }}
  {{- if not (kindIs "string" $content) }}
  {{- fail (printf "files.%s must be text; with --set, write a dot in the name as \\." $path) }}
  {{- end }}
  {{ replace "/" "__" $path | quote }}: {{ toJson $content }}
  {{- end }}
  {{- end }}
{{- end }}
{{- if not .Values.existingSecret }}
{{- $earlier := lookup "v1" "Secret" .Release.Namespace $name }}
{{- $kept := $earlier.data | default dict }}
{{- $names := join "," .Values.apiService.names }}
{{- $earlierNames := dig "metadata" "annotations" "testudo/api-names" "" $earlier }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "testudo.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # like the volumes
    testudo/api-names: {{ quote $names }}
data:
  {{- range list "masters" "workers" "authd.pass" }}
  {{ . }}: {{ get $kept . | default (randAlphaNum 40 | b64enc) | quote }}
  {{- end }}
  {{- if or (not $kept) (ne $names $earlierNames) }}
  {{- include "testudo.certificate" . | nindent 2 }}
  {{- else if hasKey $kept "tls.crt" }}
  {{- pick $kept "tls.crt" "tls.key" | toYaml | nindent 2 }}
  {{- end }}
{{- end }}
