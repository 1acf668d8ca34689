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

# Where adapters may come from (docs/security.md). A change needs no restart. null allows every source.
sourcePolicy:
  # URI prefixes; {namespace} stands for the model's namespace. file:// and http:// are left out.
  allow: ["s3://", "hf://", "gs://", "az://", "oci://", "https://"]
  # requireSignature: true
  # signers: PEM
  # namespaces: {NAME: {allow: [...], requireSignature: ..., signers: ...}}

# Lets workers read the Secrets that models name in spec.source.secretRef. One Role for each entry:
# - {namespace: team-a, secrets: [s3-credentials], graphs: [my-fleet], serviceAccounts: [vllm]}
secretAccess: []

# For clusters whose token keys agents cannot read (docs/platforms.md): lets every ServiceAccount of
# these namespaces create TokenReviews.
tokenReview:
  namespaces: []

# Closes the workers' ports to other pods, for stock Dynamo workers, which cannot check tokens.
networkPolicy:
  namespaces: []  # Each gets NetworkPolicies, and must exist.
  systemPorts: {first: 9090, last: 9091}
  # Peers that may reach the system ports beside the operator and the namespace's gateways and frontends.
  # In every namespace, they may also reach the frontends of graphs with API keys.
  scrapers: []
  # Peers that may reach all other ports: by default every pod of the workers' namespace.
  clients: [{podSelector: {}}]

# For the Prometheus operator, whose CRDs must be installed, and for Grafana (docs/monitoring.md).
monitoring:
  labels: {}  # Of the PodMonitors and the PrometheusRule: those that your Prometheus selects.
  podMonitors:
    enabled: false
    interval: ""  # Empty: that of Prometheus.
  alerts:
    enabled: false
    runbookUrl: ""  # Where your copy of docs/troubleshooting.md is. Empty: alerts give that path.
    labels: {}  # Added to every alert.
    disabled: []  # Names of alerts.
  dashboard:
    enabled: false
    namespace: ""  # Of the ConfigMap. Empty: the release's.
    labels: {}  # Those that Grafana's sidecar selects. Empty: {grafana_dashboard: "1"}.
    annotations: {}

nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""

podLabels: {}
podAnnotations: {}
# No runAsUser: the image has the user 65532, and OpenShift assigns its own.
podSecurityContext:
  runAsNonRoot: true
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
    requests: {cpu: 500m, memory: 64Mi}
    limits: {memory: 1Gi}
  tlsSecret: ""  # Has tls.crt and tls.key.
  apiKeysSecret: ""  # Has `keys`: one key on each line, or tenants (docs/tenants.md).
  allowAnonymous: false  # Without keys, an HTTPRoute, a LoadBalancer or a NodePort needs this.
  drainSeconds: 1800  # How long requests may go on when a pod stops. An idle pod does not wait.
  extraArgs: []  # Further flags of `dynamod gateway`, such as --adapters-from. Ports, the grace period and its Role follow them.
  env: []  # Its variables, such as OTEL_EXPORTER_OTLP_ENDPOINT for traces (docs/monitoring.md).
  extraSecrets: []  # Mounted at /dynamod/secrets/NAME, for flags that name files.
  service:
    type: ClusterIP
    port: 8000
    annotations: {}
    ipFamilyPolicy: ""  # Empty: PreferDualStack for the type ClusterIP, else the cluster's default.
  # An HTTPRoute of the Gateway API, whose CRDs must be installed.
  httpRoute:
    enabled: false
    parentRefs: []  # Required: [{name: GATEWAY, namespace: NAMESPACE}].
    hostnames: []
    requestTimeout: 0s  # 0s: none, so that long answers are not cut off. Empty: the implementation's.
    annotations: {}
  podDisruptionBudget:
    enabled: true
    maxUnavailable: 1

# The flags of `dynamod operator`: loadTimeout is --load-timeout. An empty value leaves the program's default.
# --namespace, --operator-namespace, --service-account and --source-policy follow from the values above.
operator:
  controllers: [model, graph]  # Or [model]: no graph CRDs, permissions or webhooks.
  agentImage: ""  # Empty: the operator's image.
  logLevel: ""

  metricsBindAddress: ":8080"  # "0" serves no metrics.
  healthProbeBindAddress: ":8081"
  webhookBindAddress: ":9443"  # Not used when namespaced.
  drainDelay: 5s  # A stopping pod serves the webhooks this long, within its grace period of 15 s.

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
