# What few clients send, and some do.
- POST /api/v1/namespaces: {apiVersion: v1, kind: Namespace, metadata: {name: x}}
# bodies and their types
- {request: "POST /api/v1/namespaces/x/configmaps", type: "application/json; charset=utf-8", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: typed}}}
- {request: "POST /api/v1/namespaces/x/configmaps", type: "", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: untyped}}}
- {request: "POST /api/v1/namespaces/x/configmaps", type: yaml, body: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: number}\ndata: {a: 1}\n"}
- {request: "POST /api/v1/namespaces/x/configmaps", type: yaml, body: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: yes-no}\ndata: {a: yes}\n"}
- {request: "PUT /api/v1/namespaces/x/configmaps/typed", type: yaml, body: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: typed}\ndata: {a: b}\n"}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: application/odd, body: {data: {a: b}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: "application/merge-patch+json; charset=utf-8", body: {data: {a: c}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: merge, body: ""}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: merge, body: "null"}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: strategic, body: "null"}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: merge, body: "[]"}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: strategic, body: "[]"}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: strategic, body: {data: {$patch: delete}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: strategic, body: {data: {$patch: odd, a: b}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: patch, body: [{op: move, from: /metadata/labels, path: /data/x}]}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: patch, body: [{op: copy, from: /metadata/name, path: /data}]}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: patch, body: [{op: add, path: /metadata/labels, value: {a: b}}, {op: copy, from: /metadata/labels/a, path: /metadata/labels/c}, {op: test, path: /metadata/labels/c, value: b}]}
- {request: "PATCH /api/v1/namespaces/x/configmaps/typed", type: patch, body: []}
- {request: "GET /api/v1/namespaces/x/configmaps/typed", accept: "application/json;as=Odd;g=meta.k8s.io;v=v1", differs: protobuf is read and not written}
- {request: "GET /api/v1/namespaces/x/configmaps/typed", accept: "application/json;as=Table;g=meta.k8s.io;v=v1beta1"}
- {request: "GET /api/v1/namespaces/x/configmaps/typed", accept: "application/json;as=Table;g=meta.k8s.io;v=v3", differs: protobuf is read and not written}
- {request: "GET /api/v1/namespaces/x/configmaps/typed", accept: "text/html;q=0.9,application/json;q=0.1;profile=nopeer"}
- {request: "GET /api/v1/namespaces/x/configmaps", accept: partial}
- {request: "GET /api/v1/namespaces/x/configmaps/typed", accept: partials}
- {request: "GET /api/v1/namespaces/x/configmaps?includeObject=Odd", accept: table}
# names, labels, generated names
- {request: "POST /api/v1/namespaces/x/configmaps", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: labels, labels: {"a b": c, "x/y/z": "1", d: "e f"}, annotations: {"a b": c}}}}
- {request: "POST /api/v1/namespaces/x/configmaps", body: {apiVersion: v1, kind: ConfigMap, metadata: {generateName: Bad_}}, mask: [message, details]}
- {request: "POST /api/v1/namespaces/x/services", body: {apiVersion: v1, kind: Service, metadata: {name: 9nine}, spec: {ports: [{port: 80}]}}}
- {request: "POST /api/v1/namespaces/x/configmaps", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: typed/other}}}
- {request: "POST /api/v1/namespaces/x/configmaps", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: keys}, data: {"a b": c, "..": d}, binaryData: {a: "IQ=="}}}
- {request: "POST /api/v1/namespaces/x/configmaps", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: keys}, data: {"a b": c, "..": d}}}
- {request: "POST /api/v1/namespaces/x/configmaps", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: fixed}, immutable: true, data: {a: b}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/fixed", type: merge, body: {data: {a: c}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/fixed", type: merge, body: {immutable: false}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/fixed", type: merge, body: {metadata: {labels: {a: b}}}}
# managers
- {request: "POST /api/v1/namespaces/x/configmaps", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: many}, data: {k: v}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/many?fieldManager=m1", type: merge, body: {data: {k1: v}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/many?fieldManager=m2", type: merge, body: {data: {k2: v}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/many?fieldManager=m3", type: merge, body: {data: {k3: v}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/many?fieldManager=m4", type: merge, body: {data: {k4: v}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/many?fieldManager=m5", type: merge, body: {data: {k5: v}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/many?fieldManager=m6", type: merge, body: {data: {k6: v}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/many?fieldManager=m7", type: merge, body: {data: {k7: v}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/many?fieldManager=m8", type: merge, body: {data: {k8: v}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/many?fieldManager=m9", type: merge, body: {data: {k9: v}}}
- {request: "POST /api/v1/namespaces/x/configmaps", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: empty}}, headers: {User-Agent: "curl/8.0 (linux)"}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/empty", type: merge, body: {data: {k: v}}, headers: {User-Agent: "curl/8.0 (linux)"}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/empty?fieldManager=one", type: apply, body: {apiVersion: v1, kind: ConfigMap, metadata: {name: empty}, data: {a: b}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/many?fieldManager=long-name-long-name-long-name-long-name-long-name-long-name-long-name-long-name-long-name-long-name-long-name-long-name-long-name", type: merge, body: {data: {k: v}}}
- {request: "POST /api/v1/namespaces/x/configmaps", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: own, managedFields: [{manager: x, operation: Update, apiVersion: v1, fieldsType: FieldsV1, fieldsV1: {"f:data": {"f:a": {}}}}]}, data: {a: b}}}
- {request: "PATCH /api/v1/namespaces/x/configmaps/own", type: merge, body: {metadata: {managedFields: [{manager: x, operation: Odd, apiVersion: v1, fieldsType: FieldsV1}]}}}
# deletion
- POST /api/v1/namespaces/x/configmaps: {apiVersion: v1, kind: ConfigMap, metadata: {name: held, finalizers: [example.com/f]}}
- DELETE /api/v1/namespaces/x/configmaps/held: {apiVersion: v1, kind: DeleteOptions, propagationPolicy: Orphan}
- {request: "PATCH /api/v1/namespaces/x/configmaps/held", type: merge, body: {metadata: {finalizers: [example.com/f, example.com/g]}}}
- DELETE /api/v1/namespaces/x/configmaps/held: {apiVersion: v1, kind: DeleteOptions, propagationPolicy: Foreground}
- {request: "PATCH /api/v1/namespaces/x/configmaps/held", type: merge, body: {metadata: {deletionTimestamp: null}}}
- {request: "PUT /api/v1/namespaces/x/configmaps/held", body: {apiVersion: v1, kind: ConfigMap, metadata: {name: held}}}
- "DELETE /api/v1/namespaces/x/configmaps/own?gracePeriodSeconds=0&propagationPolicy=Background"
- "DELETE /api/v1/namespaces/x/configmaps/many?gracePeriodSeconds=x"
- DELETE /api/v1/namespaces/x/configmaps/many: {apiVersion: v1, kind: ConfigMap, metadata: {name: many}}
- DELETE /api/v1/namespaces/x/configmaps/typed: {apiVersion: v1, kind: DeleteOptions, orphanDependents: true, propagationPolicy: Orphan}
- DELETE /api/v1/namespaces/x/configmaps/typed: {apiVersion: apps/v1, kind: DeleteOptions}
- "DELETE /api/v1/namespaces/x/configmaps?fieldSelector=metadata.name%3Duntyped&dryRun=All"
- "DELETE /api/v1/namespaces/x/configmaps?fieldSelector=data.a%3Db"
# lists and watches
- {request: "GET /api/v1/namespaces/x/configmaps?resourceVersion=99999999999", differs: it names the latest version}
- GET /api/v1/namespaces/x/configmaps?watch=1&timeoutSeconds=1&fieldSelector=metadata.name%3Dfixed
- GET /api/v1/namespaces/x/configmaps/fixed?watch=true&timeoutSeconds=1
- {request: "GET /api/v1/namespaces/x/configmaps?watch=true&timeoutSeconds=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&fieldSelector=metadata.name%3Dfixed", accept: table, mask: ["[1].object.rows[0].object.metadata.resourceVersion"]}
- {request: "GET /api/v1/namespaces/x/configmaps?watch=true&timeoutSeconds=1&sendInitialEvents=false&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&fieldSelector=metadata.name%3Dfixed"}
- {request: "GET /api/v1/namespaces/x/configmaps?watch=true&timeoutSeconds=1&sendInitialEvents=true&resourceVersionMatch=Exact&resourceVersion=1"}
- GET /api/v1/namespaces/x/configmaps?watch=true&timeoutSeconds=1&labelSelector=a+b
- GET /api/v1/namespaces/x/configmaps?watch=odd&timeoutSeconds=1&fieldSelector=metadata.name%3Dfixed
- GET /api/v1/namespaces/x/configmaps?limit=0&fieldSelector=metadata.name%3Dfixed
- GET /api/v1/namespaces/x/configmaps?pretty=true&fieldSelector=metadata.name%3Dfixed
# pods: what only they have
- POST /api/v1/namespaces/x/pods: {apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: c, image: i}]}}
- {request: "PATCH /api/v1/namespaces/x/pods/p/ephemeralcontainers", type: strategic, body: {spec: {ephemeralContainers: [{name: debug, image: busybox}]}}}
- {request: "PATCH /api/v1/namespaces/x/pods/p/ephemeralcontainers", type: strategic, body: {spec: {ephemeralContainers: [{name: debug, image: other}]}}}
- {request: "PATCH /api/v1/namespaces/x/pods/p", type: strategic, body: {spec: {containers: [{name: c, image: other}]}}}
- {request: "PATCH /api/v1/namespaces/x/pods/p", type: strategic, body: {spec: {containers: [{name: c, command: [a]}]}}}
- {request: "PATCH /api/v1/namespaces/x/pods/p", type: merge, body: {spec: {nodeName: n}}}
- GET /api/v1/namespaces/x/pods?fieldSelector=spec.hostNetwork%3Dfalse,spec.schedulerName%3Ddefault-scheduler,spec.serviceAccountName%3D
- GET /api/v1/namespaces/x/pods?fieldSelector=status.nominatedNodeName%3D,metadata.name!%3Dp
- GET /api/v1/namespaces/x/services?fieldSelector=spec.type%3DClusterIP,spec.clusterIP%3DNone
- GET /apis/batch/v1/namespaces/x/jobs?fieldSelector=status.successful%3D1
- GET /api/v1/namespaces/x/events?fieldSelector=involvedObject.fieldPath%3Da,reportingComponent%3Db,source%3Dc,type%3DNormal,involvedObject.apiVersion%3Dv1,involvedObject.resourceVersion%3D1
# definitions: what the details of a schema mean
- request: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
  body:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: shapes.example.org}
    spec:
      group: example.org
      scope: Cluster
      names: {plural: shapes, singular: shape, kind: Shape}
      versions:
      - name: v1
        served: true
        storage: true
        schema:
          openAPIV3Schema:
            type: object
            properties:
              spec:
                type: object
                maxProperties: 30
                properties:
                  one: {type: object, oneOf: [{required: [a]}, {required: [b]}], properties: {a: {type: string}, b: {type: string}}}
                  any: {type: object, anyOf: [{required: [a]}, {required: [b]}], properties: {a: {type: string}, b: {type: string}}}
                  not: {type: object, not: {required: [a]}, properties: {a: {type: string}}}
                  all: {type: integer, allOf: [{minimum: 2}, {maximum: 4}]}
                  even: {type: integer, multipleOf: 2, exclusiveMinimum: true, minimum: 0}
                  few: {type: array, minItems: 1, maxItems: 2, items: {type: string, minLength: 2}}
                  map: {type: object, minProperties: 1, additionalProperties: {type: integer}}
                  null: {type: string, nullable: true}
                  not-null: {type: string, default: d}
                  mail: {type: string, format: email}
                  address: {type: string, format: ipv4}
                  net: {type: string, format: cidr}
                  link: {type: string, format: uri}
                  id: {type: string, format: uuid}
                  day: {type: string, format: date}
                  long: {type: string, format: duration}
                  bytes: {type: string, format: byte}
                  small: {type: integer, format: int32}
                  odd: {type: string, format: something}
                  pod: {type: object, x-kubernetes-embedded-resource: true, x-kubernetes-preserve-unknown-fields: true}
                  atomic: {type: array, x-kubernetes-list-type: atomic, items: {type: string}}
                  ruled: {type: object, properties: {n: {type: integer, maximum: 1000}, name: {type: string, maxLength: 20}}, x-kubernetes-validations: [{rule: "!has(self.n) || self.n < 5", messageExpression: "self.n > 8 ? 'far too large' : 'too large'", reason: FieldValueForbidden, fieldPath: .n}, {rule: "!has(oldSelf.name) || (has(self.name) && self.name == oldSelf.name)", message: the name stays}]}
- "GET /apis/apiextensions.k8s.io/v1/customresourcedefinitions?watch=true&resourceVersion=0&timeoutSeconds=2&fieldSelector=metadata.name%3Dnone"
- POST /apis/example.org/v1/shapes: {apiVersion: example.org/v1, kind: Shape, metadata: {name: good}, spec: {one: {a: x}, any: {a: x, b: y}, not: {}, all: 3, even: 4, few: [ab], map: {a: 1}, null: null, not-null: null, mail: a@b.c, address: 1.2.3.4, net: 10.0.0.0/8, link: "http://a/b", id: 11111111-1111-4111-8111-111111111111, day: "2026-01-01", long: 3s}}
- POST /apis/example.org/v1/shapes: {apiVersion: example.org/v1, kind: Shape, metadata: {name: bad}, spec: {one: {a: x, b: y}, any: {}, not: {a: x}, all: 5, even: 3, few: [], map: {}, mail: a}}
- POST /apis/example.org/v1/shapes: {apiVersion: example.org/v1, kind: Shape, metadata: {name: bad}, spec: {even: 0, few: [a, bc, cd], map: {a: b}, address: "1.2.3", net: "10", link: "x y", id: "1", day: tomorrow, long: soon}}
- POST /apis/example.org/v1/shapes: {apiVersion: example.org/v1, kind: Shape, metadata: {name: bad}, spec: {bytes: "!", small: 3000000000, odd: any, pod: {a: b}}}
- POST /apis/example.org/v1/shapes: {apiVersion: example.org/v1, kind: Shape, metadata: {name: bad}, spec: {pod: {apiVersion: v1, kind: Pod, metadata: {name: Bad_, odd: 1}}}}
- POST /apis/example.org/v1/shapes: {apiVersion: example.org/v1, kind: Shape, metadata: {name: pod}, spec: {pod: {apiVersion: v1, kind: Pod, metadata: {name: ok, odd: 1}, free: 1}}}
- POST /apis/example.org/v1/shapes: {apiVersion: example.org/v1, kind: Shape, metadata: {name: bad}, spec: {ruled: {n: 7}}}
- POST /apis/example.org/v1/shapes: {apiVersion: example.org/v1, kind: Shape, metadata: {name: ruled}, spec: {ruled: {name: a}}}
- {request: "PATCH /apis/example.org/v1/shapes/ruled", type: merge, body: {spec: {ruled: {name: b, n: 9}}}}
- {request: "PATCH /apis/example.org/v1/shapes/ruled", type: merge, body: {spec: {ruled: null}}}
- {request: "POST /apis/example.org/v1/shapes", type: yaml, body: "apiVersion: example.org/v1\nkind: Shape\nmetadata: {name: from-yaml}\nspec: {all: 3}\n"}
- {request: "GET /apis/example.org/v1/shapes/from-yaml", accept: application/yaml}
- {request: "PATCH /apis/example.org/v1/shapes/from-yaml", type: merge, body: {apiVersion: example.org/v2}, differs: Kubernetes also warns of every field}
- {request: "PUT /apis/example.org/v1/shapes/from-yaml", body: {apiVersion: example.org/v1, kind: Shape, metadata: {name: from-yaml}, spec: {all: 4}}}
- {request: "PUT /apis/example.org/v1/shapes/from-yaml", body: {apiVersion: example.org/v1, kind: Shape, metadata: {name: from-yaml, resourceVersion: "1"}, spec: {all: 4}}}
- DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/shapes.example.org
- request: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
  body: {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: loose.example.org}, spec: {group: example.org, scope: Cluster, names: {plural: loose, kind: Loose}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {properties: {spec: {properties: {a: {}}}}}}}]}}
