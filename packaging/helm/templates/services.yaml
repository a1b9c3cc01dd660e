{{- $name := include "testudo.name" . }}
{{- $labels := include "testudo.labels" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # pods become ready only after they have found each other
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: cluster, port: 1516}
    - {name: metrics, port: 9616}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-agents
  labels: {{- $labels | nindent 4 }}
  annotations: {{ toJson .Values.agentService.annotations }}
spec:
  type: {{ .Values.agentService.type }}
  {{- with .Values.agentService.ipFamilyPolicy }}
  ipFamilyPolicy: {{ . }}
  {{- end }}
  {{- if ne .Values.agentService.type "ClusterIP" }}
  externalTrafficPolicy: Local # keeps the agents' source addresses
  {{- end }}
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: agents, port: 1514}
    - {name: enrolment, port: 1515}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-api
  labels: {{- $labels | nindent 4 }}
  annotations: {{ toJson .Values.apiService.annotations }}
spec:
  type: {{ .Values.apiService.type }}
  {{- with .Values.apiService.ipFamilyPolicy }}
  ipFamilyPolicy: {{ . }}
  {{- end }}
  {{- if ne .Values.apiService.type "ClusterIP" }}
  externalTrafficPolicy: Local # the limits of logins count by address
  {{- end }}
  sessionAffinity: {{ .Values.apiService.sessionAffinity | default "ClientIP" }} # --reuse-values of chart 0.1 has none
  selector: {{- $labels | nindent 4 }}
    app.kubernetes.io/component: masters # a plain worker mustn't see administrators' passwords
  ports:
    - {name: api, port: 55000}
