# docs/containers.md has the steps.

image: testudo:latest # built from the Containerfile, and pushed to your registry
imagePullSecrets: []

# The master-eligible nodes, which also serve agents. 3 survive the loss of one, and 5 of two.
masters:
  replicas: 3 # 1, 3, 5 or 7
  storage: 10Gi # alerts stay on the node that raised them
  storageClass: "" # empty for the default
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi} # the node sizes its heap, queues and caches for this
  storeSecret: "" # a Secret with bucket.keys and backup.keys, for /run/secrets/stores
  serviceAccountName: "" # for cloud_role
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

workers:
  replicas: 0 # null is like autoscaled, but --reuse-values ignores it
  # true leaves the number to kubectl scale or an autoscaler. The workers are then ephemeral: one that
  # stops leaves the cluster by itself, once the bucket has its alerts.
  autoscaled: false
  stopSeconds: 300 # the most that an ephemeral one gets to analyse, upload and deliver its backlog; it usually needs a few
  storage: 10Gi
  storageClass: ""
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 512Mi}
  storeSecret: "" # another Secret, with only bucket.keys
  serviceAccountName: ""
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []

# Files for etc/ of all nodes, by their paths there, such as ossec.conf, rules/local.xml,
# decoders/local.xml, lists/NAME or shared/GROUP/agent.conf.
files: {}
# The content of etc/testudo.yaml.
settings:
  mail: {tls: auto}
  # Without a retention nothing is deleted, and each volume fills in time (docs/disk.md).
  #retention: {max_size: 70%} # of the volume, or a size such as 7GiB; also alert_days: 365
  # Alerts and a daily backup that outlast the volumes, with the keys of storeSecret.
  #bucket: {url: "s3://alerts/prod", endpoint: "https://s3.example.org", credentials_file: /run/secrets/stores/bucket.keys}
  #backup: {url: "s3://backups/prod", endpoint: "https://s3.example.org", credentials_file: /run/secrets/stores/backup.keys}
  # Calls to an outside service, which notices a dead cluster. Put the URL into the Secret as heartbeat.url.
  #heartbeat: {url_file: etc/heartbeat.url}
# A ConfigMap of your own, in place of files and settings. In its keys, __ stands for a slash.
existingConfigMap: ""

# A Secret of your own, with the keys masters and workers (32 or more random characters each) and
# authd.pass. tls.crt and tls.key are the API's certificate. Further keys become credentials in etc/,
# such as indexer.pass. Without it the chart generates one, which tools that only run helm template
# would replace each time.
existingSecret: ""

# Ports 1514 and 1515 of all nodes.
agentService:
  type: ClusterIP # with LoadBalancer or NodePort, nodes see the agents' own addresses
  address: "" # at which agents reach the service, for "testudo agents setup"; ClusterIP needs none
  ipFamilyPolicy: "" # PreferDualStack takes IPv4 and IPv6; the default is the cluster's first family
  annotations: {}
# Port 55000 of the master-eligible nodes: the API, the web UI, and logs over HTTP.
apiService:
  type: ClusterIP
  names: [] # further host names and addresses for its certificate; a change makes a new one
  ipFamilyPolicy: ""
  sessionAffinity: None # ClientIP helps if the Secret has no certificate; AWS's load balancers refuse it
  annotations: {}

# Only this release's pods reach port 1516, and only the pods of its namespace reach port 9616, which has no password.
networkPolicy:
  enabled: true
  metricsFrom: [] # other sources for port 9616, such as {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}
  clusterFrom: [] # other sources for port 1516, such as {ipBlock: {cidr: 192.0.2.0/24}} for workers outside Kubernetes

# An HTTP proxy for the nodes' downloads and calls.
proxy:
  url: "" # such as http://proxy.example.org:3128
  urlSecret: "" # in place of url: a Secret whose key url is http://USER:PASSWORD@HOST:PORT
  noProxy: [] # hosts, domains and networks to reach directly, besides the cluster's names and private addresses
  ca: "" # certificates in PEM that the nodes trust besides the public authorities; works without a proxy too
  caConfigMap: "" # in place of ca: a ConfigMap of your own with such certificates

# Additions to the pods of all nodes, in Kubernetes' own form.
extraEnv: [] # such as {name: AWS_REGION, value: eu-west-1}
extraVolumes: []
extraVolumeMounts: []

# How long a stopping pod waits for load balancers to drop it, before it sends its agents away.
drainDelaySeconds: 5
clusterDomain: cluster.local
