# Server-side apply and managed fields.
- POST /api/v1/namespaces: {apiVersion: v1, kind: Namespace, metadata: {name: s}}
- request: PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=one
  type: apply
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {x: "1"}}, data: {k: v, gone: soon}}
- request: PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=one
  type: apply
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {x: "1"}}, data: {k: v, gone: soon}}
- request: PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=one
  type: apply
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {x: "1"}}, data: {k: v}}
- request: PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=two
  type: apply
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: other}}
- request: PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=two&force=true
  type: apply
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: other, mine: "1"}}
- request: PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=two
  type: apply
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {mine: "1"}}
- {request: "PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=three", type: merge, body: {data: {mine: "2", k: z}}}
- request: PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=two
  type: apply
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {mine: "1", k: q}}
- {request: "PATCH /api/v1/namespaces/s/configmaps/a", type: apply, body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}}
- {request: "PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=one", type: apply, body: {apiVersion: v1, kind: ConfigMap, metadata: {name: b}}}
- {request: "PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=one", type: apply, body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, managedFields: [{manager: x}]}}}
- {request: "PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=one", type: apply, body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, resourceVersion: "1"}, data: {k: a}}}
- {request: "PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=one", type: apply, body: {apiVersion: v1, kind: Secret, metadata: {name: a}}}
- {request: "PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=one", type: apply, body: "a: [b", differs: the words of Go's parser}
- {request: "PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=one&force=true&dryRun=All", type: apply, body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: dry}}}
- {request: "PATCH /api/v1/namespaces/s/configmaps/new?fieldManager=one&dryRun=All", type: apply, body: {apiVersion: v1, kind: ConfigMap, metadata: {name: new}}}
- {request: "PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=one&fieldValidation=Strict", type: apply, body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, odd: 1}}
- {request: "PATCH /api/v1/namespaces/s/configmaps/a?fieldManager=one", type: merge, body: {metadata: {managedFields: [{}]}}}
- GET /api/v1/namespaces/s/configmaps/a
- {request: "POST /api/v1/namespaces/s/configmaps?fieldManager=x%0Ay", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: m}}}
- {request: "PATCH /api/v1/namespaces/s/configmaps/a?force=true", type: merge, body: {data: {a: b}}}
# lists with keys
- request: PATCH /apis/apps/v1/namespaces/s/deployments/d?fieldManager=one
  type: apply
  body:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: d}
    spec:
      selector: {matchLabels: {app: d}}
      template:
        metadata: {labels: {app: d}}
        spec:
          containers:
          - {name: a, image: "a:1", env: [{name: X, value: "1"}], ports: [{containerPort: 80}]}
          - {name: b, image: "b:1"}
- request: PATCH /apis/apps/v1/namespaces/s/deployments/d?fieldManager=two
  type: apply
  body:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: d}
    spec: {template: {spec: {containers: [{name: a, env: [{name: Y, value: "2"}], resources: {limits: {cpu: "1"}}}]}}}
- request: PATCH /apis/apps/v1/namespaces/s/deployments/d?fieldManager=two
  type: apply
  body:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: d}
    spec: {replicas: 3, template: {spec: {containers: [{name: a, image: "a:2"}]}}}
- {request: "PATCH /apis/apps/v1/namespaces/s/deployments/d/scale?fieldManager=scaler", type: merge, body: {spec: {replicas: 5}}}
- request: PATCH /apis/apps/v1/namespaces/s/deployments/d/status?fieldManager=ctl
  type: apply
  body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, status: {replicas: 2, observedGeneration: 1}}
- request: PATCH /apis/apps/v1/namespaces/s/deployments/d?fieldManager=one
  type: apply
  body:
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: d}
    spec: {selector: {matchLabels: {app: d}}, template: {metadata: {labels: {app: d}}, spec: {containers: [{name: b, image: "b:1"}]}}}
- GET /apis/apps/v1/namespaces/s/deployments/d
- request: PATCH /apis/apps/v1/namespaces/s/deployments/d?fieldManager=one
  type: apply
  body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {template: {spec: {containers: [{name: b}, {name: b}]}}}}
- request: PATCH /apis/apps/v1/namespaces/s/deployments/d?fieldManager=one
  type: apply
  body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {replicas: many}}
- {request: "GET /api/v1/namespaces/s/services/none", accept: partial}
- request: PATCH /api/v1/namespaces/s/services/svc?fieldManager=one
  type: apply
  body: {apiVersion: v1, kind: Service, metadata: {name: svc}, spec: {selector: {a: b}, ports: [{port: 80, name: http}, {port: 443, name: https}]}}
- request: PATCH /api/v1/namespaces/s/services/svc?fieldManager=two
  type: apply
  body: {apiVersion: v1, kind: Service, metadata: {name: svc}, spec: {ports: [{port: 80, protocol: TCP, targetPort: 8080}]}}
