# docs/operate/kubernetes.md explains these.  A release has any of: one validator, followers, and workers.

# Required: the image that you have built from packaging/docker/Dockerfile.
image: ""
imagePullSecrets: []

# The text of the chain's file, for a validator or follower: --set-file genesis=genesis.json
genesis: ""

# Options for every process of Tandem, such as `log.format: json`.  Each part below takes `options` too.
options: {}

# Files for every process of Tandem, such as the CA of a job store: a pod's `volumes` and a container's `volumeMounts`.
extraVolumes: []
extraVolumeMounts: []

validator:
  # The Secrets with the homes of the node and of its standby, if it has one.  Empty: no validator.
  nodes: []
  # Of the Services RELEASE-peers-N, one for each node.
  service: {type: ClusterIP, annotations: {}}
  storage: {size: 100Gi, className: ""}
  options: {}
  resources:
    requests: {cpu: "2", memory: 2Gi}
  # Of `tandem settle`, which plans the proofs.
  settleResources:
    requests: {cpu: 500m, memory: 1Gi}
  nodeSelector: {}
  tolerations: []

signer:
  # The Secret with the signer's home.
  secret: ""
  # 0 stops it.  There is never a second one.
  replicas: 1
  # ReadWriteOnce, if the storage driver lacks this mode.
  storage: {size: 1Gi, className: "", accessMode: ReadWriteOncePod}
  options: {}
  resources:
    requests: {cpu: 250m, memory: 384Mi}
  nodeSelector: {}
  tolerations: []

follower:
  replicas: 0
  # Optional: a Secret whose key `endpoints` has L1's URLs, with commas.  It may have `beacon` too, for l1.beacon.
  l1Secret: ""
  # Names under which users reach JSON-RPC, besides those of the Service RELEASE-rpc.
  hosts: []
  service: {type: ClusterIP, annotations: {}}
  storage: {size: 100Gi, className: ""}
  options: {}
  resources:
    requests: {cpu: "2", memory: 2Gi}
  nodeSelector: {}
  tolerations: []

workers:
  # With autoscaling, the least number.
  replicas: 0
  # For each pod.  0: they prove on the CPU.
  gpus: 1
  # Above `replicas`, a HorizontalPodAutoscaler follows tandem_fleet_jobs_ready.
  maxReplicas: 0
  readyJobsPerWorker: 16
  options: {}
  # Files for workers alone, such as that of `prover.setup`.
  extraVolumes: []
  extraVolumeMounts: []
  resources:
    requests: {cpu: "8", memory: 16Gi}
  nodeSelector: {}
  tolerations:
    - {key: nvidia.com/gpu, operator: Exists, effect: NoSchedule}

# The PostgreSQL through which a validator reaches workers.
jobStore:
  # A Secret whose key `password` is the database's.  Empty: no worker can reach this validator.
  secret: ""
  # Of a server of yours, without the password.  Empty: the release runs one.
  address: ""
  image: docker.io/library/postgres:18
  resources:
    requests: {cpu: "1", memory: 1Gi}
  nodeSelector: {}
  tolerations: []

# Copies of the chain database.  Keys and sign guards are never copied.
backup:
  # An existing PersistentVolumeClaim that receives them.  Empty: no backups.
  claim: ""
  schedule: "17 3 * * *"
  keep: 7
  # A node with an empty volume starts from the newest copy.  Every node then mounts the claim.
  restore: false
  # POD: LABEL.  At its next start that pod moves its chain database to the folder old.LABEL, once for each label.
  replace: {}

# Who else may connect, each a list like a NetworkPolicy's `from`.  It needs a network plugin that enforces policies.
allow:
  # To a validator's JSON-RPC.  Empty: it listens on loopback.
  rpc: []
  # To health, metrics and the dashboard, of every part.
  ops: []
  # To the release's PostgreSQL, such as the workers of another release.
  jobStore: []

# A PodMonitor and a PrometheusRule, which need the Prometheus Operator.
monitoring:
  enabled: false
  # Those by which your Prometheus selects them.
  labels: {}
