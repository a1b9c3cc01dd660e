{{- /* --reuse-values of chart 0.5 has no networkPolicy. */}}
{{- $policy := .Values.networkPolicy | default dict }}
{{- if dig "enabled" true $policy }}
{{- $labels := include "testudo.labels" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "testudo.name" . }}
  labels: {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- $labels | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 1516}]
      from:
        - podSelector:
            matchLabels: {{- $labels | nindent 14 }}
        {{- range $policy.clusterFrom }}
        - {{ toJson . }}
        {{- end }}
    - ports: [{port: 9616}]
      from:
        - podSelector: {}
        {{- range $policy.metricsFrom }}
        - {{ toJson . }}
        {{- end }}
    # All other ports stay open. The usual ones are listed apart, because some network plugins lack ranges.
    - ports: [{port: 514}, {port: 1514}, {port: 1515}, {port: 6514}, {port: 55000}, {protocol: UDP}]
    - ports: [{port: 1, endPort: 1515}, {port: 1517, endPort: 9615}, {port: 9617, endPort: 65535}]
{{- end }}
