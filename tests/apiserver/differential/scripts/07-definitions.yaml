# CustomResourceDefinitions and their objects.
- POST /api/v1/namespaces: {apiVersion: v1, kind: Namespace, metadata: {name: c}}
- request: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
  body: &definition
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: things.example.com}
    spec:
      group: example.com
      scope: Namespaced
      names: {plural: things, singular: thing, kind: Thing, shortNames: [th], categories: [all]}
      versions:
      - name: v1
        served: true
        storage: true
        subresources: {status: {}, scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas, labelSelectorPath: .status.selector}}
        additionalPrinterColumns:
        - {name: Replicas, type: integer, jsonPath: .spec.replicas}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Since, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Extra, type: string, jsonPath: .spec.extra, priority: 1}
        selectableFields: [{jsonPath: .spec.color}]
        schema:
          openAPIV3Schema:
            type: object
            required: [spec]
            properties:
              spec:
                type: object
                required: [color]
                x-kubernetes-validations:
                - {rule: "self.replicas <= 10", message: at most ten}
                - {rule: "self.color == oldSelf.color", message: color stays, fieldPath: .color}
                properties:
                  color: {type: string, enum: [red, green], maxLength: 5}
                  replicas: {type: integer, default: 1, minimum: 0}
                  extra: {type: string, pattern: "^[a-z]+$"}
                  port: {x-kubernetes-int-or-string: true}
                  any: {type: object, x-kubernetes-preserve-unknown-fields: true}
                  list: {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [name], items: {type: object, required: [name], properties: {name: {type: string}, value: {type: string, default: d}}}}
                  set: {type: array, x-kubernetes-list-type: set, items: {type: string}}
                  when: {type: string, format: date-time}
              status: {type: object, properties: {replicas: {type: integer}, selector: {type: string}, conditions: {type: array, items: {type: object, properties: {type: {type: string}, status: {type: string}}}}}}
      - name: v1beta1
        served: true
        storage: false
        deprecated: true
        schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
- "GET /apis/apiextensions.k8s.io/v1/customresourcedefinitions?watch=true&resourceVersion=0&timeoutSeconds=1&fieldSelector=metadata.name%3Dnone"
- "GET /apis/apiextensions.k8s.io/v1/customresourcedefinitions?watch=true&resourceVersion=0&timeoutSeconds=2&fieldSelector=metadata.name%3Dnone"
- {request: "POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions", body: *definition}
- GET /apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.example.com
- {request: "GET /apis/apiextensions.k8s.io/v1/customresourcedefinitions", accept: table}
- GET /apis/example.com
- GET /apis/example.com/v1
- GET /apis/example.com/v1beta1
- POST /apis/example.com/v1/namespaces/c/things: {apiVersion: example.com/v1, kind: Thing, metadata: {name: a}, spec: {color: red, unknown: 1, any: {thing: [1, {a: null}]}, port: 80, list: [{name: x}, {name: y, value: z}], set: [a, b]}, status: {replicas: 9}}
- POST /apis/example.com/v1/namespaces/c/things?fieldValidation=Strict: {apiVersion: example.com/v1, kind: Thing, metadata: {name: b, odd: 1}, spec: {color: red, unknown: 1}}
- POST /apis/example.com/v1/namespaces/c/things: {apiVersion: example.com/v1, kind: Thing, metadata: {name: b}, spec: {color: blue, replicas: -1, extra: A1, port: [1], list: [{name: x}, {name: x}, {}], set: [a, a], when: soon}}
- POST /apis/example.com/v1/namespaces/c/things: {apiVersion: example.com/v1, kind: Thing, metadata: {name: b}, spec: {color: red, replicas: 11}}
- POST /apis/example.com/v1/namespaces/c/things: {apiVersion: example.com/v1, kind: Thing, metadata: {name: b}}
- POST /apis/example.com/v1/namespaces/c/things: {apiVersion: example.com/v1, kind: Thing, metadata: {name: B_1}, spec: {color: red}}
- {request: "POST /apis/example.com/v1/namespaces/c/things", body: {apiVersion: example.com/v1, kind: Other, metadata: {name: b}, spec: {color: red}}, differs: "Kubernetes checks the rules of an object of another kind, without its defaults"}
- POST /apis/example.com/v1/namespaces/c/things: {apiVersion: example.com/v1beta1, kind: Thing, metadata: {name: b}, spec: {color: red}}
- POST /apis/example.com/v1beta1/namespaces/c/things: {apiVersion: example.com/v1beta1, kind: Thing, metadata: {name: old}, spec: {color: red, free: 1}}
- GET /apis/example.com/v1/namespaces/c/things/old
- GET /apis/example.com/v1beta1/namespaces/c/things/a
- {request: "PATCH /apis/example.com/v1/namespaces/c/things/a", type: merge, body: {spec: {replicas: 3}}}
- {request: "PATCH /apis/example.com/v1/namespaces/c/things/a", type: merge, body: {spec: {replicas: 3}}}
- {request: "PATCH /apis/example.com/v1/namespaces/c/things/a", type: merge, body: {spec: {color: green}}}
- {request: "PATCH /apis/example.com/v1/namespaces/c/things/a", type: merge, body: {status: {replicas: 3}}}
- {request: "PATCH /apis/example.com/v1/namespaces/c/things/a", type: strategic, body: {spec: {replicas: 4}}}
- {request: "PATCH /apis/example.com/v1/namespaces/c/things/a", type: patch, body: [{op: replace, path: /spec/replicas, value: 5}]}
- {request: "PATCH /apis/example.com/v1/namespaces/c/things/a", type: merge, body: {metadata: {labels: {a: b}}}}
- {request: "PATCH /apis/example.com/v1/namespaces/c/things/a/status", type: merge, body: {spec: {replicas: 9}, status: {replicas: 2, selector: a=b, conditions: [{type: Ready, status: "True"}]}, metadata: {labels: {c: d}}}}
- GET /apis/example.com/v1/namespaces/c/things/a/status
- GET /apis/example.com/v1/namespaces/c/things/a/scale
- {request: "PATCH /apis/example.com/v1/namespaces/c/things/a/scale", type: merge, body: {spec: {replicas: 7}}}
- {request: "PATCH /apis/example.com/v1/namespaces/c/things/a/scale", type: merge, body: {spec: {replicas: -7}}}
- {request: "GET /apis/example.com/v1/namespaces/c/things/a", accept: table}
- {request: "GET /apis/example.com/v1/namespaces/c/things", accept: table}
- {request: "GET /apis/example.com/v1beta1/namespaces/c/things", accept: table}
- {request: "GET /apis/example.com/v1/things", accept: partials}
- GET /apis/example.com/v1/things?fieldSelector=spec.color%3Dred
- GET /apis/example.com/v1/things?fieldSelector=spec.replicas%3D1
- "PUT /apis/example.com/v1/namespaces/c/things/a": {apiVersion: example.com/v1, kind: Thing, metadata: {name: a}, spec: {color: red}}
- request: PATCH /apis/example.com/v1/namespaces/c/things/ap?fieldManager=one
  type: apply
  body: {apiVersion: example.com/v1, kind: Thing, metadata: {name: ap}, spec: {color: red, list: [{name: x, value: "1"}], set: [a]}}
- request: PATCH /apis/example.com/v1/namespaces/c/things/ap?fieldManager=two
  type: apply
  body: {apiVersion: example.com/v1, kind: Thing, metadata: {name: ap}, spec: {list: [{name: y}], set: [b]}}
- request: PATCH /apis/example.com/v1/namespaces/c/things/ap?fieldManager=two
  type: apply
  body: {apiVersion: example.com/v1, kind: Thing, metadata: {name: ap}, spec: {list: [{name: x, value: "2"}]}}
- {request: "PATCH /apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.example.com", type: merge, body: {spec: {scope: Cluster}}}
- {request: "PATCH /apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.example.com", type: merge, body: {spec: {names: {kind: Else}}}}
- POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions: {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: bad.example.com}, spec: {group: example.com, scope: Odd, names: {plural: other, kind: Bad}, versions: []}}
- DELETE /apis/example.com/v1/namespaces/c/things/a
- "DELETE /apis/example.com/v1/namespaces/c/things"
- DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.example.com
