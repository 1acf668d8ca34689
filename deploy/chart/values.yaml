# The image of the operator, of the uninstall hook, and of the agent that is injected into graphs.
image:
  repository: localhost/dynamod
  tag: ""  # Empty: the chart's appVersion.
  digest: ""  # sha256:...; replaces the tag.
  pullPolicy: IfNotPresent
# For the operator and the hook, as [{name: SECRET}]. Pods of graphs name their own.
imagePullSecrets: []

# One replica leads; all serve the webhooks.
replicas: 1
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}
podDisruptionBudget:
  enabled: false
  maxUnavailable: 1

# Watch only the release's namespace, with no permission outside it and no webhooks.
namespaced: false
crds:
  # Install and upgrade the CRDs with the release. They are never deleted with it.
  install: true

nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""

podLabels: {}
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
env: []
volumes: []
volumeMounts: []

# A gateway for workers outside graphs (`dynamod inject --gateway`). A graph gets its own by annotation.
# It shares the image, the pod settings and the security contexts above.
gateway:
  enabled: false
  namespace: ""  # Where it runs, and whose models and workers it serves. Empty: the release's.
  baseModels: []  # Empty: all.
  frontendUrl: ""  # Of Dynamo's frontend, if the workers are Dynamo's.
  replicas: 2  # null leaves them to an autoscaler.
  resources:
    requests: {cpu: 100m, memory: 64Mi}
    limits: {memory: 1Gi}
  tlsSecret: ""  # Has tls.crt and tls.key.
  apiKeysSecret: ""  # Has `keys`, with one key on each line.
  drainSeconds: 60  # How long requests may go on when a pod stops.
  extraArgs: []  # Further flags of `dynamod gateway`, such as --access-log.
  service:
    type: ClusterIP
    port: 8000
    annotations: {}
  podDisruptionBudget:
    enabled: true
    maxUnavailable: 1

# The flags of `dynamod operator`: loadTimeout is --load-timeout. An empty value leaves the program's default.
# --namespace and --operator-namespace follow from `namespaced` and the release's namespace.
operator:
  controllers: [model, graph]  # Or [model]: no graph CRDs, permissions or webhooks.
  agentImage: ""  # Empty: the operator's image.
  logLevel: ""

  metricsBindAddress: ":8080"  # "0" serves no metrics.
  healthProbeBindAddress: ":8081"
  webhookBindAddress: ":9443"  # Not used when namespaced.

  leaderElect: true
  leaderElectLeaseDuration: ""
  leaderElectRenewDeadline: ""
  leaderElectRetryPeriod: ""

  workerPort: null
  loadTimeout: ""
  unloadTimeout: ""
  listTimeout: ""
  listPeriod: ""
  unloadGiveUp: ""

  natsServer: ""
  etcdEndpoints: ""
  modelExpressUrl: ""
  prometheusEndpoint: ""

  ingressClass: ""
  ingressHostSuffix: ""
  ingressTlsSecret: ""

  # A file from `volumes`, used instead of the pod's service account.
  kubeconfig: ""
  context: ""
