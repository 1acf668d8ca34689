# What kubectl sends for deployments, pods, services and events.
- POST /api/v1/namespaces: {apiVersion: v1, kind: Namespace, metadata: {name: w}}
- request: POST /apis/apps/v1/namespaces/w/deployments?fieldManager=kubectl-client-side-apply&fieldValidation=Strict
  body: {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, labels: {app: web}}, spec: {replicas: 2, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: nginx, ports: [{containerPort: 80}]}]}}}}
- {request: "GET /apis/apps/v1/namespaces/w/deployments/web", accept: table}
- request: PATCH /apis/apps/v1/namespaces/w/deployments/web?fieldManager=kubectl-rollout
  type: strategic
  body: {spec: {template: {metadata: {annotations: {kubectl.kubernetes.io/restartedAt: "2026-01-01T00:00:00Z"}}}}}
- request: PATCH /apis/apps/v1/namespaces/w/deployments/web?fieldManager=kubectl-set
  type: strategic
  body: {spec: {template: {spec: {$setElementOrder/containers: [{name: web}], containers: [{name: web, image: "nginx:2"}]}}}}
- request: PATCH /apis/apps/v1/namespaces/w/deployments/web?fieldManager=kubectl-edit
  type: strategic
  body: {spec: {template: {spec: {containers: [{name: side, image: side}, {name: web, ports: [{$patch: delete, containerPort: 80}]}]}}}}
- request: PATCH /apis/apps/v1/namespaces/w/deployments/web
  type: strategic
  body: {spec: {strategy: {$retainKeys: [type], type: Recreate}}}
- GET /apis/apps/v1/namespaces/w/deployments/web/scale
- {request: "PATCH /apis/apps/v1/namespaces/w/deployments/web/scale", type: merge, body: {spec: {replicas: 4}}}
- PUT /apis/apps/v1/namespaces/w/deployments/web/scale: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web, namespace: w}, spec: {replicas: 1}}
- PUT /apis/apps/v1/namespaces/w/deployments/web/scale: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web, namespace: w, resourceVersion: "1"}, spec: {replicas: 2}}
- PUT /apis/apps/v1/namespaces/w/deployments/web/scale: {apiVersion: autoscaling/v1, kind: Scale, metadata: {name: web, namespace: w}, spec: {replicas: -1}}
- GET /apis/apps/v1/namespaces/w/deployments/none/scale
- {request: "PATCH /apis/apps/v1/namespaces/w/deployments/web/status", type: merge, body: {spec: {replicas: 9}, status: {replicas: 3, readyReplicas: 2, updatedReplicas: 1, availableReplicas: 2}}}
- {request: "PATCH /apis/apps/v1/namespaces/w/deployments/web/status", type: strategic, body: {status: {conditions: [{type: Available, status: "True", lastUpdateTime: "2026-01-01T00:00:00Z", lastTransitionTime: "2026-01-01T00:00:00Z"}]}}}
- {request: "PATCH /apis/apps/v1/namespaces/w/deployments/web/status", type: strategic, body: {status: {conditions: [{type: Progressing, status: "True"}]}}}
- {request: "GET /apis/apps/v1/namespaces/w/deployments", accept: table}
- DELETE /apis/apps/v1/namespaces/w/deployments/web: {apiVersion: v1, kind: DeleteOptions, propagationPolicy: Background}
- request: POST /apis/apps/v1/namespaces/w/replicasets
  body: {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: rs}, spec: {replicas: 3, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}}}
- {request: "PATCH /apis/apps/v1/namespaces/w/replicasets/rs/scale", type: merge, body: {spec: {replicas: 4}}}
- GET /apis/apps/v1/namespaces/w/replicasets?fieldSelector=status.replicas%3D0
- DELETE /apis/apps/v1/namespaces/w/replicasets/rs: {apiVersion: v1, kind: DeleteOptions, propagationPolicy: Foreground}
- {request: "PATCH /apis/apps/v1/namespaces/w/replicasets/rs", type: patch, body: [{op: remove, path: /metadata/finalizers}]}
# pods
- {request: "POST /api/v1/namespaces/w/pods", body: {apiVersion: v1, kind: Pod, metadata: {name: p, labels: {app: p}}, spec: {containers: [{name: c, image: i}]}}, save: {uid: metadata.uid}}
- GET /api/v1/pods?fieldSelector=spec.nodeName%3D,metadata.namespace%3Dw
- GET /api/v1/namespaces/w/pods?fieldSelector=status.phase%3DPending,spec.restartPolicy%3DAlways
- GET /api/v1/namespaces/w/pods?fieldSelector=spec.image%3Di
- POST /api/v1/namespaces/w/pods/p/binding: {apiVersion: v1, kind: Binding, metadata: {name: p}, target: {kind: Node, name: n1}}
- POST /api/v1/namespaces/w/pods/p/binding: {apiVersion: v1, kind: Binding, metadata: {name: p}, target: {kind: Node, name: n2}}
- POST /api/v1/namespaces/w/pods/p/binding: {apiVersion: v1, kind: Binding, metadata: {name: p}, target: {kind: Pod, name: n2}}
- POST /api/v1/namespaces/w/bindings: {apiVersion: v1, kind: Binding, metadata: {name: none}, target: {kind: Node, name: n2}}
- GET /api/v1/namespaces/w/pods/p
- {request: "PATCH /api/v1/namespaces/w/pods/p/status", type: strategic, body: {status: {phase: Running, podIP: 10.7.0.1, conditions: [{type: Ready, status: "True"}], containerStatuses: [{name: c, image: i, imageID: i, ready: true, restartCount: 0, state: {running: {startedAt: "2026-01-01T00:00:00Z"}}}]}}}
- {request: "GET /api/v1/namespaces/w/pods", accept: table}
- GET /api/v1/namespaces/w/pods?fieldSelector=status.podIP%3D10.7.0.1
- GET /api/v1/namespaces/w/pods/p/log?container=none
- GET /api/v1/namespaces/w/pods/none/log
- {request: "PATCH /api/v1/namespaces/w/pods/p", type: merge, body: {metadata: {annotations: {x: "y"}}}}
- POST /apis/policy/v1/namespaces/w/poddisruptionbudgets: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: b}, spec: {minAvailable: 1, selector: {matchLabels: {app: p}}}}
- POST /api/v1/namespaces/w/pods/p/eviction: {apiVersion: policy/v1, kind: Eviction, metadata: {name: p}}
- POST /api/v1/namespaces/w/pods/none/eviction: {apiVersion: policy/v1, kind: Eviction, metadata: {name: none}}
- DELETE /apis/policy/v1/namespaces/w/poddisruptionbudgets/b
- DELETE /api/v1/namespaces/w/pods/p: {apiVersion: v1, kind: DeleteOptions, gracePeriodSeconds: 20}
- DELETE /api/v1/namespaces/w/pods/p: {apiVersion: v1, kind: DeleteOptions, gracePeriodSeconds: 5}
- {request: "GET /api/v1/namespaces/w/pods/p", accept: table}
- DELETE /api/v1/namespaces/w/pods/p: {apiVersion: v1, kind: DeleteOptions, gracePeriodSeconds: 0}
- GET /api/v1/namespaces/w/pods/p
- POST /api/v1/namespaces/w/pods: {apiVersion: v1, kind: Pod, metadata: {name: q}, spec: {containers: [{name: c, image: i}]}}
- POST /api/v1/namespaces/w/pods/q/eviction: {apiVersion: policy/v1, kind: Eviction, metadata: {name: q}}
- GET /api/v1/namespaces/w/pods/q
- POST /api/v1/namespaces/w/pods: {apiVersion: v1, kind: Pod, metadata: {name: r}, spec: {priorityClassName: none, containers: [{name: c, image: i}]}}
- POST /api/v1/namespaces/w/pods: {apiVersion: v1, kind: Pod, metadata: {name: r}, spec: {priorityClassName: system-node-critical, containers: [{name: c, image: i}]}}
# services
- POST /api/v1/namespaces/w/services: {apiVersion: v1, kind: Service, metadata: {name: one}, spec: {selector: {a: b}, ports: [{port: 80}], clusterIP: 10.0.7.7}}
- POST /api/v1/namespaces/w/services: {apiVersion: v1, kind: Service, metadata: {name: two}, spec: {selector: {a: b}, ports: [{port: 80}], clusterIP: 10.0.7.7}}
- POST /api/v1/namespaces/w/services: {apiVersion: v1, kind: Service, metadata: {name: far}, spec: {selector: {a: b}, ports: [{port: 80}], clusterIP: 192.168.7.7}}
- POST /api/v1/namespaces/w/services: {apiVersion: v1, kind: Service, metadata: {name: np}, spec: {type: NodePort, selector: {a: b}, ports: [{port: 80, nodePort: 30123}]}}
- POST /api/v1/namespaces/w/services: {apiVersion: v1, kind: Service, metadata: {name: np2}, spec: {type: NodePort, selector: {a: b}, ports: [{port: 80, nodePort: 30123}]}}
- POST /api/v1/namespaces/w/services: {apiVersion: v1, kind: Service, metadata: {name: np3}, spec: {type: NodePort, selector: {a: b}, ports: [{port: 80, nodePort: 99}]}}
- {request: "PATCH /api/v1/namespaces/w/services/np", type: merge, body: {spec: {type: ClusterIP}}}
- {request: "PATCH /api/v1/namespaces/w/services/one", type: merge, body: {spec: {type: ExternalName, externalName: example.com, clusterIP: null, clusterIPs: null}}}
- {request: "GET /api/v1/namespaces/w/services", accept: table}
- DELETE /api/v1/namespaces/w/services/one
- DELETE /api/v1/namespaces/w/services/np
# events: two faces
- POST /api/v1/namespaces/w/events: {apiVersion: v1, kind: Event, metadata: {name: e1}, involvedObject: {kind: Pod, namespace: w, name: p, uid: 22222222-2222-2222-2222-222222222222}, reason: R, message: m, type: Normal, source: {component: c}, firstTimestamp: "2026-01-01T00:00:00Z", lastTimestamp: "2026-01-01T00:00:00Z", count: 1}
- POST /apis/events.k8s.io/v1/namespaces/w/events: {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: e2}, regarding: {kind: Pod, namespace: w, name: p}, reason: R2, note: n, type: Warning, action: a, reportingController: c, reportingInstance: i, eventTime: "2026-01-01T00:00:00.000000Z"}
- GET /api/v1/namespaces/w/events/e2
- GET /apis/events.k8s.io/v1/namespaces/w/events/e1
- {request: "GET /api/v1/namespaces/w/events", accept: table}
- {request: "GET /apis/events.k8s.io/v1/namespaces/w/events", accept: table}
- GET /api/v1/namespaces/w/events?fieldSelector=involvedObject.name%3Dp,reason%3DR
- GET /apis/events.k8s.io/v1/namespaces/w/events?fieldSelector=regarding.name%3Dp,type%3DWarning
- GET /api/v1/namespaces/w/events?fieldSelector=regarding.name%3Dp
- DELETE /api/v1/namespaces/w/events
# autoscalers: two versions
- POST /apis/autoscaling/v1/namespaces/w/horizontalpodautoscalers: {apiVersion: autoscaling/v1, kind: HorizontalPodAutoscaler, metadata: {name: h}, spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}, targetCPUUtilizationPercentage: 50}}
- GET /apis/autoscaling/v2/namespaces/w/horizontalpodautoscalers/h
- GET /apis/autoscaling/v1/namespaces/w/horizontalpodautoscalers/h
- {request: "PATCH /apis/autoscaling/v2/namespaces/w/horizontalpodautoscalers/h", type: merge, body: {spec: {behavior: {scaleUp: {stabilizationWindowSeconds: 5}}}}}
- GET /apis/autoscaling/v1/namespaces/w/horizontalpodautoscalers/h
- {request: "GET /apis/autoscaling/v1/namespaces/w/horizontalpodautoscalers", accept: table, differs: Kubernetes shows the metadata of its internal version}
# nodes, leases, secrets, accounts
- POST /api/v1/nodes: {apiVersion: v1, kind: Node, metadata: {name: wn}}
- {request: "PATCH /api/v1/nodes/wn", type: strategic, body: {spec: {unschedulable: true}}}
- GET /api/v1/nodes?fieldSelector=spec.unschedulable%3Dtrue
- {request: "GET /api/v1/nodes/wn", accept: table}
- DELETE /api/v1/nodes/wn
- {request: "POST /apis/coordination.k8s.io/v1/namespaces/w/leases", body: {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: le}, spec: {holderIdentity: me, leaseDurationSeconds: 15, renewTime: "2026-01-01T00:00:00.000000Z"}}}
- {request: "PATCH /apis/coordination.k8s.io/v1/namespaces/w/leases/le", type: merge, body: {spec: {holderIdentity: you}}}
- PUT /apis/coordination.k8s.io/v1/namespaces/w/leases/le: {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: le}, spec: {leaseDurationSeconds: 0}}
- POST /api/v1/namespaces/w/secrets: {apiVersion: v1, kind: Secret, metadata: {name: se}, type: Opaque, stringData: {a: b}}
- GET /api/v1/namespaces/w/secrets?fieldSelector=type%3DOpaque
- POST /api/v1/namespaces/w/serviceaccounts: {apiVersion: v1, kind: ServiceAccount, metadata: {name: robot}}
- POST /api/v1/namespaces/w/serviceaccounts/robot/token: {apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {audiences: [a], expirationSeconds: 600}}
- POST /api/v1/namespaces/w/serviceaccounts/robot/token: {apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {expirationSeconds: 5}}
- POST /api/v1/namespaces/w/serviceaccounts/none/token: {apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {}}
- POST /api/v1/namespaces/w/serviceaccounts/robot/token: {apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {boundObjectRef: {kind: Pod, apiVersion: v1, name: none}}}
