# Alerting rules for dynamod, as a Prometheus rule file; the chart wraps them in a PrometheusRule.
# They need the target labels in docs/monitoring.md. Every selector starts with its job: the chart adds a namespace there.
groups:
- name: dynamod-operator
  rules:
  - alert: DynamodOperatorDown
    expr: absent(dynamod_leader{job="dynamod-operator"} == 1)
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: No replica of the dynamod operator leads.
      description: Workers keep their adapters, but new workers get none, and changes of models and graphs wait.
      runbook_url: docs/troubleshooting.md#dynamodoperatordown
  - alert: DynamodReconcileErrors
    expr: |
      sum by (namespace, resource_type) (rate(dynamo_operator_reconcile_total{job="dynamod-operator",result="error"}[15m]))
        / sum by (namespace, resource_type) (rate(dynamo_operator_reconcile_total{job="dynamod-operator"}[15m])) > 0.25
    for: 20m
    labels: {severity: warning}
    annotations:
      summary: The dynamod operator's calls to the API server fail.
      description: '{{ $value | humanizePercentage }} of the reconciles of {{ $labels.resource_type }} in {{ $labels.namespace }} fail.'
      runbook_url: docs/troubleshooting.md#dynamodreconcileerrors
- name: dynamod-models
  rules:
  - alert: DynamodModelUnavailable
    expr: max by (namespace) (dynamod_models{job="dynamod-operator",state="unavailable"}) > 0
    for: 15m
    labels: {severity: critical}
    annotations:
      summary: No worker serves a DynamoModel.
      description: >-
        {{ $value }} DynamoModel(s) in {{ $labels.namespace }} cannot answer requests.
        {{- range printf "max by (name, reason) (dynamod_failing_model{namespace='%s',state='unavailable'})" $labels.namespace | query | sortByLabel "name" }}
        {{ .Labels.name }}: {{ .Labels.reason }}.{{ end }}
      runbook_url: docs/troubleshooting.md#dynamodmodelunavailable
  - alert: DynamodModelDegraded
    expr: max by (namespace) (dynamod_models{job="dynamod-operator",state="degraded"}) > 0
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: A DynamoModel is served only in part, or not in the wanted version.
      description: >-
        {{ $value }} DynamoModel(s) in {{ $labels.namespace }} are not served as their spec says.
        {{- range printf "max by (name, reason) (dynamod_failing_model{namespace='%s',state='degraded'})" $labels.namespace | query | sortByLabel "name" }}
        {{ .Labels.name }}: {{ .Labels.reason }}.{{ end }}
      runbook_url: docs/troubleshooting.md#dynamodmodeldegraded
  - alert: DynamodCanaryNotReady
    expr: max by (namespace) (dynamod_canaries{job="dynamod-operator",state="not_ready"}) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A canary does not load.
      description: >-
        {{ $value }} canary version(s) in {{ $labels.namespace }} get no traffic.
        {{- range printf "max by (name, reason) (dynamod_failing_model{namespace='%s',state='canary'})" $labels.namespace | query | sortByLabel "name" }}
        {{ .Labels.name }}: {{ .Labels.reason }}.{{ end }}
      runbook_url: docs/troubleshooting.md#dynamodcanarynotready
- name: dynamod-serving
  rules:
  # Errors that the stable version has as well are not the canary's. With a weight of 100 there is nothing to compare with.
  - alert: DynamodCanaryFailing
    expr: |
      sum by (namespace, model) (rate(dynamod_gateway_version_errors_total{job="dynamod-gateway",version="canary"}[5m]))
        / sum by (namespace, model) (rate(dynamod_gateway_version_requests_total{job="dynamod-gateway",version="canary"}[5m])) > 0.05
      and
      sum by (namespace, model) (increase(dynamod_gateway_version_errors_total{job="dynamod-gateway",version="canary"}[5m])) >= 5
      unless
      sum by (namespace, model) (rate(dynamod_gateway_version_errors_total{job="dynamod-gateway",version="canary"}[5m]))
        / sum by (namespace, model) (rate(dynamod_gateway_version_requests_total{job="dynamod-gateway",version="canary"}[5m]))
        <= 2 * sum by (namespace, model) (rate(dynamod_gateway_version_errors_total{job="dynamod-gateway",version="stable"}[5m]))
        / sum by (namespace, model) (rate(dynamod_gateway_version_requests_total{job="dynamod-gateway",version="stable"}[5m]))
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: A canary fails more requests than its stable version.
      description: '{{ $value | humanizePercentage }} of the requests for the canary of {{ $labels.model }} in {{ $labels.namespace }} fail.'
      runbook_url: docs/troubleshooting.md#dynamodcanaryfailing
  # The thresholds are those of `kubectl dynamo status`. The ranges bridge the moments without a series.
  - alert: DynamodModelRequestsFail
    expr: |
      sum by (namespace, model) (sum_over_time(dynamod_gateway_recent_requests{job="dynamod-gateway",kind!="all"}[2m]))
        / sum by (namespace, model) (sum_over_time(dynamod_gateway_recent_requests{job="dynamod-gateway",kind="all"}[2m])) > 0.25
      or
      sum by (namespace, model) (sum_over_time(dynamod_gateway_recent_requests{job="dynamod-gateway",kind=~"failed|refused"}[2m]))
        / sum by (namespace, model) (sum_over_time(dynamod_gateway_recent_requests{job="dynamod-gateway",kind="all"}[2m])) > 0.05
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: Clients of a model fail, give up or wait.
      description: '{{ $value | humanizePercentage }} of the requests for {{ $labels.model }} in {{ $labels.namespace }} fail, are abandoned or wait too long.'
      runbook_url: docs/troubleshooting.md#dynamodmodelrequestsfail
  - alert: DynamodGatewayErrors
    expr: |
      sum by (namespace, gateway) (rate(dynamod_gateway_requests_total{job="dynamod-gateway",result=~"busy|unavailable|load_failed|worker_error|interrupted"}[5m]))
        / sum by (namespace, gateway) (rate(dynamod_gateway_requests_total{job="dynamod-gateway"}[5m])) > 0.05
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: A gateway fails requests.
      description: '{{ $value | humanizePercentage }} of the requests to {{ $labels.gateway }} in {{ $labels.namespace }} fail for lack of a worker, a slot or an adapter.'
      runbook_url: docs/troubleshooting.md#dynamodgatewayerrors
  - alert: DynamodGatewayLogLost
    expr: |
      sum by (namespace, gateway) (increase(dynamod_gateway_log_lines_lost_total{job="dynamod-gateway"}[15m])) > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A gateway has dropped lines of its log.
      description: The log of {{ $labels.gateway }} in {{ $labels.namespace }} was not read, so its access log lacks requests.
      runbook_url: docs/troubleshooting.md#dynamodgatewayloglost
  - alert: DynamodGatewayDown
    expr: |
      max by (namespace, gateway) (up{job="dynamod-gateway"}) == 0
      or
      max by (namespace, gateway) (dynamod_gateway_api_server_connected{job="dynamod-gateway"}) == 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: A gateway has no working replica.
      description: Every replica of {{ $labels.gateway }} in {{ $labels.namespace }} is unreachable, or has lost the API server.
      runbook_url: docs/troubleshooting.md#dynamodgatewaydown
  - alert: DynamodGatewayFileInvalid
    expr: min by (namespace, gateway, file) (dynamod_gateway_file_valid{job="dynamod-gateway"}) == 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A gateway cannot reload its keys or certificate.
      description: '{{ $labels.gateway }} in {{ $labels.namespace }} cannot use {{ $labels.file }}, and would not start again.'
      runbook_url: docs/troubleshooting.md#dynamodgatewayfileinvalid
  # The range bridges the moments in which a flapping or restarting worker has another reason, or none.
  - alert: DynamodWorkerSick
    expr: max by (namespace, worker, reason) (max_over_time(dynamod_gateway_sick_worker{job="dynamod-gateway"}[2m])) > 0
    for: 7m
    labels: {severity: warning}
    annotations:
      summary: Gateways avoid a worker.
      description: The worker {{ $labels.worker }} in {{ $labels.namespace }} is sick, with the reason {{ $labels.reason }}.
      runbook_url: docs/troubleshooting.md#dynamodworkersick
  # The range bridges the moments in which the workers try again.
  - alert: DynamodWakeFailed
    expr: max by (namespace, graph, base_model) (max_over_time(dynamod_idle_base_model{job="dynamod-operator",state="WakeFailed"}[3m])) > 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: Idle workers cannot start again.
      description: The workers of {{ $labels.base_model }} in the graph {{ $labels.graph }} in {{ $labels.namespace }} cannot wake, so their requests fail.
      runbook_url: docs/troubleshooting.md#dynamodwakefailed
  # An agent that cannot be scraped counts as not ready. Idle workers may take long to stop, and waking ones to start.
  - alert: DynamodWorkersDown
    expr: |
      avg by (namespace, base_model) (dynamod_agent_ready{job="dynamod-agent"} or up{job="dynamod-agent"} == 0) < 0.5
      unless
      max by (namespace, base_model) (dynamod_idle_base_model{job="dynamod-operator",state=~"Idle|Waking"}) > 0
    for: 15m
    labels: {severity: critical}
    annotations:
      summary: Most workers of a base model are down.
      description: '{{ $value | humanizePercentage }} of the workers of {{ $labels.base_model }} in {{ $labels.namespace }} are ready.'
      runbook_url: docs/troubleshooting.md#dynamodworkersdown
