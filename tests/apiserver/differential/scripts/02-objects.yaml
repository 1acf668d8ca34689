# Create, read, replace, patch, delete: of ConfigMaps, since they have no rules of their own.
- POST /api/v1/namespaces: {apiVersion: v1, kind: Namespace, metadata: {name: o}}
- request: POST /api/v1/namespaces/o/configmaps?fieldManager=maker
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {app: x}}, data: {k: v}}
  save: {uid: metadata.uid, first: metadata.resourceVersion}
- POST /api/v1/namespaces/o/configmaps: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
- POST /api/v1/namespaces/o/configmaps: {apiVersion: v1, kind: ConfigMap, metadata: {name: A_1}}
- POST /api/v1/namespaces/o/configmaps: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: default}}
- POST /api/v1/namespaces/o/configmaps: {apiVersion: v1, kind: Secret, metadata: {name: a}}
- POST /api/v1/namespaces/o/configmaps: {apiVersion: apps/v1, kind: ConfigMap, metadata: {name: a}}
- POST /api/v1/namespaces/o/configmaps: {kind: ConfigMap, metadata: {name: bare}}
- POST /api/v1/namespaces/o/configmaps: {metadata: {name: barer}, data: {a: b}}
- POST /api/v1/namespaces/o/configmaps: {apiVersion: v1, kind: ConfigMap, data: {a: b}}
- POST /api/v1/namespaces/o/configmaps: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, resourceVersion: "5"}}
- {request: "POST /api/v1/namespaces/o/configmaps", body: {apiVersion: v1, kind: ConfigMap, metadata: {generateName: gen-}}}
- {request: "POST /api/v1/namespaces/o/configmaps", body: "{"}
- {request: "POST /api/v1/namespaces/o/configmaps", body: "[]"}
- {request: "POST /api/v1/namespaces/o/configmaps", body: ""}
- {request: "POST /api/v1/namespaces/o/configmaps", body: "null"}
- {request: "POST /api/v1/namespaces/o/configmaps", body: '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"t"},"data":{"a":1}}'}
- {request: "POST /api/v1/namespaces/o/configmaps", body: '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":3}}'}
- {request: "POST /api/v1/namespaces/o/configmaps", type: text/plain, body: "{}"}
- {request: "POST /api/v1/namespaces/o/configmaps", type: yaml, body: "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: from-yaml\ndata:\n  a: b\n"}
- {request: "POST /api/v1/namespaces/o/configmaps", type: yaml, body: "a: [b", differs: the words of Go's parser}
# dry run
- POST /api/v1/namespaces/o/configmaps?dryRun=All: {apiVersion: v1, kind: ConfigMap, metadata: {name: dry}}
- GET /api/v1/namespaces/o/configmaps/dry
- POST /api/v1/namespaces/o/configmaps?dryRun=Some: {apiVersion: v1, kind: ConfigMap, metadata: {name: dry}}
# field validation
- POST /api/v1/namespaces/o/configmaps?fieldValidation=Strict: {apiVersion: v1, kind: ConfigMap, metadata: {name: s, odd: 1}, strange: 2}
- {request: "POST /api/v1/namespaces/o/configmaps?fieldValidation=Strict", body: '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"s"},"data":{"a":"1","a":"2"},"data":{}}'}
- POST /api/v1/namespaces/o/configmaps?fieldValidation=Warn: {apiVersion: v1, kind: ConfigMap, metadata: {name: w, odd: 1}, strange: 2}
- POST /api/v1/namespaces/o/configmaps?fieldValidation=Ignore: {apiVersion: v1, kind: ConfigMap, metadata: {name: i, odd: 1}, strange: 2}
- POST /api/v1/namespaces/o/configmaps?fieldValidation=Odd: {apiVersion: v1, kind: ConfigMap, metadata: {name: i2}}
- POST /api/v1/namespaces/o/configmaps: {apiVersion: v1, kind: ConfigMap, metadata: {name: d, odd: 1}, strange: 2}
# read
- GET /api/v1/namespaces/o/configmaps/a
- GET /api/v1/namespaces/o/configmaps/none
- {request: "GET /api/v1/namespaces/o/configmaps/a", accept: table}
- {request: "GET /api/v1/namespaces/o/configmaps/a", accept: partial}
- {request: "GET /api/v1/namespaces/o/configmaps", accept: partials}
- {request: "GET /api/v1/namespaces/o/configmaps/a", accept: application/yaml}
- {request: "GET /api/v1/namespaces/o/configmaps/a", accept: text/html}
- {request: "GET /api/v1/namespaces/o/configmaps/a", accept: "*/*"}
- {request: "GET /api/v1/namespaces/o/configmaps/a?includeObject=None", accept: table}
- {request: "GET /api/v1/namespaces/o/configmaps/a?includeObject=Object", accept: table}
- {request: "GET /api/v1/namespaces/o/configmaps?includeObject=None", accept: table}
# replace
- request: PUT /api/v1/namespaces/o/configmaps/a
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, resourceVersion: "${first}"}, data: {k: w}}
- request: PUT /api/v1/namespaces/o/configmaps/a
  body: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, resourceVersion: "${first}"}, data: {k: x}}
- PUT /api/v1/namespaces/o/configmaps/a: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: y}}
- PUT /api/v1/namespaces/o/configmaps/a: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {k: y}}
- PUT /api/v1/namespaces/o/configmaps/a: {apiVersion: v1, kind: ConfigMap, metadata: {name: b}, data: {k: y}}
- PUT /api/v1/namespaces/o/configmaps/a: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, uid: 11111111-1111-1111-1111-111111111111}}
- PUT /api/v1/namespaces/o/configmaps/a: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: default}}
- PUT /api/v1/namespaces/o/configmaps/none: {apiVersion: v1, kind: ConfigMap, metadata: {name: none}}
- PUT /api/v1/namespaces/o/configmaps/a?dryRun=All: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {dry: "1"}}
- PUT /api/v1/namespaces/o/configmaps/a?fieldValidation=Strict: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, odd: 1}
- PUT /api/v1/namespaces/o/configmaps: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
# patch
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {data: {m: "1", k: null}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {data: {m: "1"}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: strategic, body: {data: {s: "1"}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: strategic, body: {data: {$patch: replace, only: this}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: patch, body: [{op: add, path: /data/j, value: "1"}]}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: patch, body: [{op: test, path: /data/j, value: "2"}]}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: patch, body: [{op: remove, path: /data/none}]}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: patch, body: [{op: odd, path: /data}]}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: patch, body: {op: add}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: "x"}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {metadata: {resourceVersion: "1"}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {metadata: {name: other}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {metadata: {uid: 11111111-1111-1111-1111-111111111111}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {kind: Secret}, differs: "Kubernetes reads the data as a Secret's before it looks at the kind"}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {data: 3}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: json, body: {data: {a: b}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/none", type: merge, body: {data: {a: b}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a?fieldValidation=Strict", type: merge, body: {odd: 1}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a?fieldValidation=Warn", type: merge, body: {odd: 1}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a?dryRun=All", type: merge, body: {data: {dry: "1"}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {metadata: {annotations: {a: b}, finalizers: [example.com/f]}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {metadata: {finalizers: [bad name]}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {metadata: {ownerReferences: [{apiVersion: v1, kind: X, name: y}]}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {metadata: {generation: 7, creationTimestamp: null, deletionTimestamp: "2020-01-01T00:00:00Z"}}}
# delete
- {request: "DELETE /api/v1/namespaces/o/configmaps/a", body: {preconditions: {uid: 11111111-1111-1111-1111-111111111111}}}
- {request: "DELETE /api/v1/namespaces/o/configmaps/a", body: {preconditions: {resourceVersion: "1"}}}
- {request: "DELETE /api/v1/namespaces/o/configmaps/a?dryRun=All"}
- DELETE /api/v1/namespaces/o/configmaps/a
- GET /api/v1/namespaces/o/configmaps/a
- DELETE /api/v1/namespaces/o/configmaps/a
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {metadata: {finalizers: [example.com/f, example.com/g]}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {data: {while: dying}}}
- {request: "PATCH /api/v1/namespaces/o/configmaps/a", type: merge, body: {metadata: {finalizers: null}}}
- GET /api/v1/namespaces/o/configmaps/a
- DELETE /api/v1/namespaces/o/configmaps/none
- {request: "DELETE /api/v1/namespaces/o/configmaps/from-yaml", body: {kind: DeleteOptions, apiVersion: v1, propagationPolicy: Odd}}
- {request: "DELETE /api/v1/namespaces/o/configmaps/from-yaml", body: {kind: DeleteOptions, apiVersion: v1, propagationPolicy: Foreground}}
- {request: "DELETE /api/v1/namespaces/o/configmaps/from-yaml"}
- {request: "DELETE /api/v1/namespaces/o/configmaps/w?propagationPolicy=Orphan"}
- {request: "DELETE /api/v1/namespaces/o/configmaps/i", body: {kind: DeleteOptions, apiVersion: v1, gracePeriodSeconds: -1}}
- {request: "DELETE /api/v1/namespaces/o/configmaps/d", body: {kind: DeleteOptions, apiVersion: v1, propagationPolicy: Background}}
- {request: "DELETE /api/v1/namespaces/o/configmaps?labelSelector=app%3Dnone"}
- {request: "DELETE /api/v1/namespaces/o/configmaps", mask: [metadata.resourceVersion]}
- GET /api/v1/namespaces/o/configmaps
