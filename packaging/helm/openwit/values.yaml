# docs/kubernetes.md explains how to install and operate this chart.

# single: one pod with storage and Postgres inside. cluster: gateways, ingest nodes, storage and control nodes.
mode: single

image:
  # Required. There is no public image: build packaging/docker/Dockerfile, and push it to your registry.
  repository: ""
  # By default the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

secrets:
  # The name of your own Secret. Without it, the chart makes one from the values below. Helm then stores the tokens,
  # and you cannot rotate the nodes' token without an interruption.
  existing: ""
  # The token of each tenant, such as {shop: TOKEN}. The Secret gets only their hashes.
  clientTokens: {}
  # The token of operators.
  adminToken: ""
  # postgresql://user:password@host/db?sslmode=verify-full&sslrootcert=system
  # The string must name its sslmode. A single node without it runs its embedded Postgres.
  postgresUrl: ""
  # Only for a cluster: the token that the nodes show each other, and the secret that signs their gossip.
  nodeToken: ""
  gossipSecret: ""

tls:
  enabled: true
  # A Secret with tls.crt and tls.key.
  secretName: ""
  # The key of that Secret with the CA, or "" if a public CA has signed the certificate.
  caKey: ca.crt

# Iceberg tables in place of Parquet files on the volume. With them, a cluster may have several storage pods.
lake:
  # Such as s3://telemetry/lake. The region and the endpoint of the bucket go below config.object_store.
  warehouse: ""

objectStore:
  # A Secret whose key `credentials` has the profile [default] in AWS's format, for the lake, archive and WAL copy.
  # Ingest pods get it only if `config` has archive.url or a WAL copy.
  secretName: ""

# The name of your own ServiceAccount for the pods, such as one with a cloud role for Kafka or a bucket.
# The chart creates no ServiceAccount.
serviceAccountName: ""

# Keys of OpenWit for all pods, nested as in its configuration file. They replace those that the chart sets.
config: {}

# Mode single uses `standalone`, and mode cluster the other four.
#   replicas    the number of pods; for the gateways, null leaves it to an autoscaler
#   memoryGb    memory.max_memory_gb; the container gets 256 MiB more, for commands that `kubectl exec` runs
#               It also limits the cores in use: a standalone node uses 3 with 2 GiB, and 11 with 4 GiB.
#   cpu         the request; there is no limit, because a throttled node answers late
#   volumeSize  of the data directory; Kubernetes lets no upgrade change it
#   config      keys of OpenWit for this role alone
# A role may also have its own serviceAccountName, storageClass, nodeSelector, tolerations and affinity.
# Each role's disruption budget lets one pod be down, even its only one.
roles:
  standalone: {replicas: 1, memoryGb: 2, cpu: 1, volumeSize: 50Gi, config: {}}
  gateway: {replicas: 2, memoryGb: 1, cpu: 1, volumeSize: 2Gi, config: {}}
  ingest: {replicas: 2, memoryGb: 1, cpu: 1, volumeSize: 50Gi, config: {}}
  storage: {replicas: 1, memoryGb: 2, cpu: 1, volumeSize: 100Gi, config: {}}
  control: {replicas: 1, memoryGb: 1, cpu: 100m, volumeSize: 1Gi, config: {}}

# By default that of the cluster.
storageClass: ""
# If the cluster has both amd64 and arm64 machines and your image has one platform, add kubernetes.io/arch.
nodeSelector: {kubernetes.io/os: linux}
tolerations: []
affinity: {}

# The Service for OTLP.
service:
  type: ClusterIP
  annotations: {}

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  # The name of your own Secret, whose key metrics.token has the token for /metrics. Without it, the chart makes one.
  # With secrets.existing, that token is random. Only `helm upgrade` keeps it, so set this if you use `helm template`.
  tokenSecret: ""
  labels: {}

# The alerts of files/alerts.yaml, for the Prometheus Operator. They cover all releases, so enable them in one.
prometheusRule:
  enabled: false
  # The address of the manual, to which each alert links, such as https://git.example.com/openwit/blob/main/docs.
  docsUrl: ""
  labels: {}

# Further files in /etc/openwit, as sources of a projected volume, such as [{secret: {name: vendor}}].
extraFiles: []
# Further variables of the container.
extraEnv: []
podAnnotations: {}
podLabels: {}

# On OpenShift, which chooses the ids itself, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  # Otherwise each start would change the mode of every file on the volume.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

terminationGracePeriodSeconds: 60
clusterDomain: cluster.local
