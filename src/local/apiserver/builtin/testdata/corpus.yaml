# Objects and changes that are sent to a real API server by `record`; its answers are answers.json. Each case is one
# object: `at` is the collection it is created in, `object` its body (apiVersion and kind come first), `status` a merge
# patch of its status, `changes` further merge patches, each on top of the last accepted state.

# --- pods ---
- case: pod with the least
  at: api/v1/namespaces/t/pods
  object: {apiVersion: v1, kind: Pod, metadata: {name: least}, spec: {containers: [{name: main, image: busybox}]}}
  changes:
  - {with: {spec: {containers: [{name: main, image: "busybox:2"}]}}}
  - {with: {spec: {activeDeadlineSeconds: 100}}}
  - {with: {spec: {activeDeadlineSeconds: 200}}}
  - {with: {spec: {restartPolicy: Never}}}
  - {with: {spec: {nodeName: n1}}}
  - {with: {spec: {containers: [{name: other, image: "busybox:2"}]}}}
  - {with: {spec: {tolerations: [{key: a, operator: Exists}]}}}
  - {with: {metadata: {labels: {a: b}}}}
- case: pod with much
  at: api/v1/namespaces/t/pods
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: much, labels: {app: much}}
    spec:
      hostNetwork: true
      serviceAccountName: robot
      priority: null
      nodeSelector: {disk: ssd}
      readinessGates: [{conditionType: example.com/gate}]
      securityContext: {runAsUser: 1000, fsGroup: 2000}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: much}}}
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: much}}}
      initContainers:
      - {name: setup, image: "registry.example:5000/team/setup:v1", command: [sh]}
      - {name: sidecar, image: "s@sha256:1234567890123456789012345678901234567890123456789012345678901234", restartPolicy: Always,
         startupProbe: {httpGet: {port: 80}}}
      containers:
      - name: main
        image: registry.example:5000/main
        ports: [{containerPort: 8080, name: http}, {containerPort: 53, protocol: UDP}]
        env:
        - {name: PLAIN, value: x}
        - {name: EMPTY, value: ""}
        - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: MEM, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
        - {name: KEY, valueFrom: {secretKeyRef: {name: s, key: k}}}
        envFrom: [{configMapRef: {name: c}}]
        resources: {limits: {cpu: "0.5", memory: 1Gi}, requests: {cpu: 250m}}
        livenessProbe: {httpGet: {path: /live, port: http}, initialDelaySeconds: 3}
        readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 5}
        startupProbe: {exec: {command: [true-thing]}, failureThreshold: 30}
        lifecycle: {postStart: {httpGet: {port: 80}}, preStop: {exec: {command: [x]}}}
        volumeMounts: [{name: cfg, mountPath: /cfg}]
      - {name: grpc, image: "grpc:latest", livenessProbe: {grpc: {port: 9000}}, imagePullPolicy: Never, env: [], command: null}
      volumes:
      - {name: cfg, configMap: {name: c}}
      - {name: sec, secret: {secretName: s, optional: true}}
      - {name: empty}
      - {name: dir, emptyDir: {sizeLimit: 1Gi, medium: Memory}}
      - {name: host, hostPath: {path: /tmp}}
      - {name: api, downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}
      - {name: claim, persistentVolumeClaim: {claimName: data}}
      - {name: net, nfs: {server: s, path: /x}}
      - {name: iscsi, iscsi: {targetPortal: "1.2.3.4:1", iqn: "iqn.2003-01.org.linux-iscsi.iscsi:x", lun: 1}}
      - {name: img, image: {reference: "x/y:latest"}}
      - {name: csi, csi: {driver: d.example.com}}
      - name: eph
        ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}
      - name: proj
        projected:
          sources:
          - {serviceAccountToken: {path: token}}
          - {configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}}
          - {downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}}
- case: running pod
  at: api/v1/namespaces/t/pods
  object: {apiVersion: v1, kind: Pod, metadata: {name: running}, spec: {nodeName: n1, containers: [{name: a, image: a}, {name: b, image: b}]}}
  status:
    phase: Running
    podIP: 10.0.0.1
    podIPs: [{ip: 10.0.0.1}]
    conditions: [{type: Initialized, status: "True"}, {type: Ready, status: "False"}]
    containerStatuses:
    - {name: a, image: a, imageID: a, ready: true, restartCount: 2, state: {running: {startedAt: "2026-01-01T00:00:00Z"}},
       lastState: {terminated: {exitCode: 1, finishedAt: "2020-01-01T00:00:00Z", startedAt: "2020-01-01T00:00:00Z"}}}
    - {name: b, image: b, imageID: b, ready: false, restartCount: 0, state: {waiting: {reason: CrashLoopBackOff}}}
- case: pod that initializes
  at: api/v1/namespaces/t/pods
  object: {apiVersion: v1, kind: Pod, metadata: {name: init}, spec: {initContainers: [{name: i, image: i}, {name: j, image: j}], containers: [{name: a, image: a}]}}
  status:
    phase: Pending
    initContainerStatuses:
    - {name: i, image: i, imageID: i, ready: true, restartCount: 0, state: {terminated: {exitCode: 0, startedAt: "2026-01-01T00:00:00Z", finishedAt: "2026-01-01T00:00:00Z"}}}
    - {name: j, image: j, imageID: j, ready: false, restartCount: 1, state: {running: {startedAt: "2026-01-01T00:00:00Z"}}}
- case: pod whose start failed
  at: api/v1/namespaces/t/pods
  object: {apiVersion: v1, kind: Pod, metadata: {name: initfail}, spec: {restartPolicy: Never, initContainers: [{name: i, image: i}], containers: [{name: a, image: a}]}}
  status:
    phase: Failed
    initContainerStatuses:
    - {name: i, image: i, imageID: i, ready: false, restartCount: 0, state: {terminated: {exitCode: 3, startedAt: "2026-01-01T00:00:00Z", finishedAt: "2026-01-01T00:00:00Z"}}}
- case: completed pod
  at: api/v1/namespaces/t/pods
  object: {apiVersion: v1, kind: Pod, metadata: {name: done}, spec: {restartPolicy: Never, nodeName: n1, containers: [{name: a, image: a}]}}
  status:
    phase: Succeeded
    containerStatuses:
    - {name: a, image: a, imageID: a, ready: false, restartCount: 0, state: {terminated: {exitCode: 0, reason: Completed, startedAt: "2026-01-01T00:00:00Z", finishedAt: "2026-01-01T00:00:00Z"}}}
- case: pod ended by a signal
  at: api/v1/namespaces/t/pods
  object: {apiVersion: v1, kind: Pod, metadata: {name: signal}, spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}
  status:
    phase: Failed
    containerStatuses:
    - {name: a, image: a, imageID: a, ready: false, restartCount: 0, state: {terminated: {exitCode: 137, signal: 9, startedAt: "2026-01-01T00:00:00Z", finishedAt: "2026-01-01T00:00:00Z"}}}
- case: evicted pod
  at: api/v1/namespaces/t/pods
  object: {apiVersion: v1, kind: Pod, metadata: {name: evicted}, spec: {containers: [{name: a, image: a}]}}
  status: {phase: Failed, reason: Evicted, message: no memory}
- case: pod with sidecar
  at: api/v1/namespaces/t/pods
  object: {apiVersion: v1, kind: Pod, metadata: {name: sidecar}, spec: {initContainers: [{name: s, image: s, restartPolicy: Always}], containers: [{name: a, image: a}]}}
  status:
    phase: Running
    conditions: [{type: Initialized, status: "True"}, {type: Ready, status: "True"}]
    initContainerStatuses:
    - {name: s, image: s, imageID: s, ready: true, started: true, restartCount: 4, state: {running: {startedAt: "2026-01-01T00:00:00Z"}}}
    containerStatuses:
    - {name: a, image: a, imageID: a, ready: true, restartCount: 1, state: {running: {startedAt: "2026-01-01T00:00:00Z"}}}
- case: pod held by a gate
  at: api/v1/namespaces/t/pods
  object: {apiVersion: v1, kind: Pod, metadata: {name: gated}, spec: {schedulingGates: [{name: example.com/g}], containers: [{name: a, image: a}]}}
- case: pod with a bad name
  at: api/v1/namespaces/t/pods
  object: {apiVersion: v1, kind: Pod, metadata: {name: Bad_Name}, spec: {containers: [{name: Main_1, image: ""}]}}
- case: pod without containers
  at: api/v1/namespaces/t/pods
  object: {apiVersion: v1, kind: Pod, metadata: {name: none}, spec: {}}
- case: pod with many faults
  at: api/v1/namespaces/t/pods
  object:
    apiVersion: v1
    kind: Pod
    metadata: {name: faults, labels: {"bad key!": "x"}}
    spec:
      restartPolicy: Sometimes
      dnsPolicy: Whatever
      terminationGracePeriodSeconds: -1
      activeDeadlineSeconds: 0
      nodeSelector: {a: "not ok!"}
      volumes: [{name: v}, {name: v}, {name: w, emptyDir: {}, hostPath: {path: /x}}, {name: x, secret: {}}, {name: y, configMap: {}}]
      containers:
      - name: a
        image: a
        imagePullPolicy: Often
        ports: [{containerPort: 0}, {containerPort: 70000}, {containerPort: 80, protocol: XXX}, {containerPort: 81, name: Bad_Port}, {containerPort: 82, hostPort: 82}, {containerPort: 83, hostPort: 82}]
        env: [{name: ""}, {name: "1=x"}, {name: OK, value: a, valueFrom: {fieldRef: {fieldPath: metadata.name}}}, {name: F, valueFrom: {fieldRef: {fieldPath: spec.bad}}}]
        volumeMounts: [{name: nope, mountPath: /a}, {name: v, mountPath: ""}, {name: v, mountPath: /a}]
        resources: {limits: {cpu: "1", memory: -1}, requests: {cpu: "2"}}
        livenessProbe: {successThreshold: 2, httpGet: {port: 80}}
        readinessProbe: {timeoutSeconds: -1}
        terminationMessagePolicy: Never
      - {name: a, image: a}
      initContainers: [{name: i, image: i, readinessProbe: {tcpSocket: {port: 1}}, lifecycle: {preStop: {exec: {command: [x]}}}}]

# --- workloads ---
- case: deployment with the least
  at: apis/apps/v1/namespaces/t/deployments
  object: {apiVersion: apps/v1, kind: Deployment, metadata: {name: least}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: nginx, ports: [{containerPort: 80}]}]}}}}
  status: {replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1, observedGeneration: 1}
  changes:
  - {with: {spec: {replicas: 3}}}
  - {with: {metadata: {labels: {x: "y"}}}}
  - {with: {spec: {selector: {matchLabels: {a: c}}}}}
  - {with: {spec: {selector: {matchLabels: {a: c}}, template: {metadata: {labels: {a: c}}}}}}
  - {with: {status: {replicas: 7}}}
  - {with: {spec: {replicas: 5}}, at: scale}
  - {with: {spec: {replicas: -5}}, at: scale}
- case: deployment with strategy
  at: apis/apps/v1/namespaces/t/deployments
  object: {apiVersion: apps/v1, kind: Deployment, metadata: {name: strategy}, spec: {replicas: 0, strategy: {type: Recreate}, selector: {matchExpressions: [{key: a, operator: In, values: [b, c]}]}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: "nginx:1"}, {name: second, image: "x:2"}], volumes: [{name: v}]}}}}
- case: deployment rolling
  at: apis/apps/v1/namespaces/t/deployments
  object: {apiVersion: apps/v1, kind: Deployment, metadata: {name: rolling}, spec: {strategy: {rollingUpdate: {maxSurge: 1}}, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: "nginx:1"}]}}}}
- case: deployment of the wrong labels
  at: apis/apps/v1/namespaces/t/deployments
  object: {apiVersion: apps/v1, kind: Deployment, metadata: {name: wrong}, spec: {replicas: -1, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: c}}, spec: {containers: [{name: main, image: nginx}]}}}}
- case: deployment of nothing
  at: apis/apps/v1/namespaces/t/deployments
  object: {apiVersion: apps/v1, kind: Deployment, metadata: {name: nothing}, spec: {}}
- case: deployment of a pod that never restarts
  at: apis/apps/v1/namespaces/t/deployments
  object: {apiVersion: apps/v1, kind: Deployment, metadata: {name: never}, spec: {selector: {matchLabels: {a: b}}, strategy: {type: Odd}, template: {metadata: {labels: {a: b}}, spec: {restartPolicy: Never, activeDeadlineSeconds: 3, containers: [{name: main, image: nginx}]}}}}
- case: deployment with both zero
  at: apis/apps/v1/namespaces/t/deployments
  object: {apiVersion: apps/v1, kind: Deployment, metadata: {name: zero}, spec: {selector: {matchLabels: {a: b}}, strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 0}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: nginx}]}}}}
- case: replica set
  at: apis/apps/v1/namespaces/t/replicasets
  object: {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: rs}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: nginx}]}}}}
  status: {replicas: 1, readyReplicas: 1}
  changes:
  - {with: {spec: {selector: {matchLabels: {a: c}}}}}
  - {with: {spec: {replicas: 2}}}
- case: replica set of nothing
  at: apis/apps/v1/namespaces/t/replicasets
  object: {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: nothing}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: c}}, spec: {containers: []}}}}
- case: stateful set
  at: apis/apps/v1/namespaces/t/statefulsets
  object: {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: sts}, spec: {serviceName: s, selector: {matchLabels: {a: b}}, volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}], template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: nginx}]}}}}
  status: {replicas: 1, readyReplicas: 1}
  changes:
  - {with: {spec: {serviceName: other}}}
  - {with: {spec: {replicas: 2}}}
- case: stateful set on delete
  at: apis/apps/v1/namespaces/t/statefulsets
  object: {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: ondelete}, spec: {updateStrategy: {type: OnDelete}, podManagementPolicy: Parallel, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: nginx}]}}}}
- case: daemon set
  at: apis/apps/v1/namespaces/t/daemonsets
  object: {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: ds}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {nodeSelector: {x: "y"}, containers: [{name: main, image: nginx}]}}}}
  status: {desiredNumberScheduled: 2, currentNumberScheduled: 2, numberReady: 1, updatedNumberScheduled: 2, numberAvailable: 1, numberMisscheduled: 0}
  changes:
  - {with: {spec: {selector: {matchLabels: {a: c}}}}}
  - {with: {spec: {template: {spec: {containers: [{name: main, image: "nginx:2"}]}}}}}
- case: replication controller
  at: api/v1/namespaces/t/replicationcontrollers
  object: {apiVersion: v1, kind: ReplicationController, metadata: {name: rc}, spec: {template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: nginx}]}}}}
  status: {replicas: 1, readyReplicas: 1}
  changes:
  - {with: {spec: {replicas: 4}}}
- case: replication controller of nothing
  at: api/v1/namespaces/t/replicationcontrollers
  object: {apiVersion: v1, kind: ReplicationController, metadata: {name: nothing}, spec: {selector: {x: "y"}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: nginx}]}}}}
- case: controller revision
  at: apis/apps/v1/namespaces/t/controllerrevisions
  object: {apiVersion: apps/v1, kind: ControllerRevision, metadata: {name: rev, ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: sts, uid: u, controller: true}]}, data: {a: 1}, revision: 3}
- case: pod template
  at: api/v1/namespaces/t/podtemplates
  object: {apiVersion: v1, kind: PodTemplate, metadata: {name: pt}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: nginx}]}}}
- case: job
  at: apis/batch/v1/namespaces/t/jobs
  object: {apiVersion: batch/v1, kind: Job, metadata: {name: job}, spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: nginx}]}}}}
  status: {startTime: "2026-01-01T00:00:00Z", active: 1}
  changes:
  - {with: {spec: {parallelism: 3}}}
  - {with: {spec: {completions: 3}}}
  - {with: {spec: {template: {spec: {containers: [{name: main, image: "nginx:2"}]}}}}}
- case: indexed job
  at: apis/batch/v1/namespaces/t/jobs
  object: {apiVersion: batch/v1, kind: Job, metadata: {name: indexed}, spec: {completionMode: Indexed, completions: 4, parallelism: 2, backoffLimit: 1, suspend: true, podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}, template: {spec: {restartPolicy: Never, containers: [{name: main, image: nginx}]}}}}
- case: job of a work queue
  at: apis/batch/v1/namespaces/t/jobs
  object: {apiVersion: batch/v1, kind: Job, metadata: {name: queue}, spec: {parallelism: 3, manualSelector: true, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {restartPolicy: OnFailure, containers: [{name: main, image: nginx}]}}}}
- case: job of a pod that restarts
  at: apis/batch/v1/namespaces/t/jobs
  object: {apiVersion: batch/v1, kind: Job, metadata: {name: restarts}, spec: {template: {spec: {containers: [{name: main, image: nginx}]}}}}
- case: cron job
  at: apis/batch/v1/namespaces/t/cronjobs
  object: {apiVersion: batch/v1, kind: CronJob, metadata: {name: cron}, spec: {schedule: "*/5 * * * *", jobTemplate: {spec: {template: {spec: {restartPolicy: OnFailure, containers: [{name: main, image: nginx}]}}}}}}
  changes:
  - {with: {spec: {suspend: true, timeZone: Etc/UTC}}}
- case: cron job without a schedule
  at: apis/batch/v1/namespaces/t/cronjobs
  object: {apiVersion: batch/v1, kind: CronJob, metadata: {name: nosched}, spec: {concurrencyPolicy: Odd, jobTemplate: {spec: {template: {spec: {restartPolicy: OnFailure, containers: [{name: main, image: nginx}]}}}}}}

# --- services ---
- case: service
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: svc}, spec: {clusterIP: 10.0.0.50, selector: {a: b}, ports: [{port: 80}]}}
  changes:
  - {with: {spec: {clusterIP: 10.0.0.51, clusterIPs: [10.0.0.51]}}}
  - {with: {spec: {clusterIP: ""}}}
  - {with: {spec: {ports: [{port: 80, targetPort: http, name: http}, {port: 81, name: b, protocol: UDP}]}}}
  - {with: {spec: {type: ExternalName, externalName: example.com}}}
- case: headless service
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: headless}, spec: {clusterIP: None, selector: {a: b}, publishNotReadyAddresses: true}}
- case: headless service with a port
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: headless-port}, spec: {clusterIP: None, ports: [{port: 80, name: http, targetPort: web}]}}
- case: node port service
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: np}, spec: {clusterIP: 10.0.0.60, type: NodePort, sessionAffinity: ClientIP, ports: [{port: 80, nodePort: 30080}]}}
- case: load balancer
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: lb}, spec: {clusterIP: 10.0.0.61, type: LoadBalancer, ports: [{port: 80, nodePort: 30081, name: a}, {port: 443, nodePort: 30082, name: b}]}}
  status: {loadBalancer: {ingress: [{ip: 1.2.3.4}]}}
- case: external name
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: ext}, spec: {type: ExternalName, externalName: example.com}}
- case: service with faults
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: 1bad}, spec: {type: Odd, sessionAffinity: Odd, selector: {"b@d": x}, ports: [{port: 0}, {port: 80, protocol: X}, {port: 80, name: Bad_Name, targetPort: 99999}]}}
- case: service without ports
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: noports}, spec: {selector: {a: b}}}
- case: service with an address that is none
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: noaddr}, spec: {clusterIP: 1.2.3.4, ports: [{port: 80}]}}
- case: service with an address that is taken
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: taken}, spec: {clusterIP: 10.0.0.50, ports: [{port: 80}]}}
- case: service with two ports alike
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: alike}, spec: {clusterIP: None, ports: [{port: 80, name: a}, {port: 81, name: a}, {port: 80, name: b}]}}
- case: external name without a name
  at: api/v1/namespaces/t/services
  object: {apiVersion: v1, kind: Service, metadata: {name: extno}, spec: {type: ExternalName}}
- case: endpoints
  at: api/v1/namespaces/t/endpoints
  object: {apiVersion: v1, kind: Endpoints, metadata: {name: ep}, subsets: [{addresses: [{ip: 10.0.0.1}, {ip: 10.0.0.2}, {ip: 10.0.0.3}, {ip: 10.0.0.4}], ports: [{port: 80}, {port: 81, name: x}]}]}
- case: endpoints without
  at: api/v1/namespaces/t/endpoints
  object: {apiVersion: v1, kind: Endpoints, metadata: {name: epno}}
- case: endpoint slice
  at: apis/discovery.k8s.io/v1/namespaces/t/endpointslices
  object: {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: es, labels: {kubernetes.io/service-name: svc}}, addressType: IPv4, endpoints: [{addresses: [10.0.0.1]}, {addresses: [10.0.0.2], conditions: {ready: false}}], ports: [{port: 80}, {name: b, port: 81, protocol: UDP}, {name: c}]}
  changes:
  - {with: {addressType: IPv6}}
  - {with: {endpoints: [{addresses: [10.0.0.9]}]}}
- case: endpoint slice without
  at: apis/discovery.k8s.io/v1/namespaces/t/endpointslices
  object: {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: esno}, addressType: IPv4, endpoints: null, ports: null}
- case: endpoint slice of odd addresses
  at: apis/discovery.k8s.io/v1/namespaces/t/endpointslices
  object: {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: esodd}, addressType: Odd, endpoints: [{addresses: []}]}

# --- configuration ---
- case: config map
  at: api/v1/namespaces/t/configmaps
  object: {apiVersion: v1, kind: ConfigMap, metadata: {name: cm}, data: {a: b}, binaryData: {c: AAEC}}
  changes:
  - {with: {data: {a: c}}}
  - {with: {immutable: true}}
  - {with: {data: {a: d}}}
  - {with: {immutable: false}}
- case: config map without data
  at: api/v1/namespaces/t/configmaps
  object: {apiVersion: v1, kind: ConfigMap, metadata: {name: cmno}}
- case: config map with bad keys
  at: api/v1/namespaces/t/configmaps
  object: {apiVersion: v1, kind: ConfigMap, metadata: {name: cmbad}, data: {"a/b": x, "..": "y", same: z}, binaryData: {same: AAEC}}
- case: secret
  at: api/v1/namespaces/t/secrets
  object: {apiVersion: v1, kind: Secret, metadata: {name: sec}, data: {a: Yg==}, stringData: {c: d, a: z}}
  changes:
  - {with: {type: kubernetes.io/tls}}
  - {with: {immutable: true}}
  - {with: {data: {a: eA==}}}
- case: secret for tls without keys
  at: api/v1/namespaces/t/secrets
  object: {apiVersion: v1, kind: Secret, metadata: {name: tlsno}, type: kubernetes.io/tls}
- case: secret for docker
  at: api/v1/namespaces/t/secrets
  object: {apiVersion: v1, kind: Secret, metadata: {name: docker}, type: kubernetes.io/dockerconfigjson, stringData: {".dockerconfigjson": "no json"}}
- case: secret for an account
  at: api/v1/namespaces/t/secrets
  object: {apiVersion: v1, kind: Secret, metadata: {name: account}, type: kubernetes.io/service-account-token}
- case: secret for basic auth
  at: api/v1/namespaces/t/secrets
  object: {apiVersion: v1, kind: Secret, metadata: {name: basic}, type: kubernetes.io/basic-auth}
- case: service account
  at: api/v1/namespaces/t/serviceaccounts
  object: {apiVersion: v1, kind: ServiceAccount, metadata: {name: robot}}
- case: namespace
  at: api/v1/namespaces
  object: {apiVersion: v1, kind: Namespace, metadata: {name: other}}
  changes:
  - {with: {metadata: {labels: {kubernetes.io/metadata.name: x}}}}
  - {with: {spec: {finalizers: []}}}
- case: namespace of a bad name
  at: api/v1/namespaces
  object: {apiVersion: v1, kind: Namespace, metadata: {name: a.b}}
- case: limit range
  at: api/v1/namespaces/t2/limitranges
  object: {apiVersion: v1, kind: LimitRange, metadata: {name: lr}, spec: {limits: [{type: Container, max: {cpu: "2"}, min: {cpu: 100m, memory: 1Mi}, default: {memory: 64Mi}}]}}
- case: resource quota
  at: api/v1/namespaces/t2/resourcequotas
  object: {apiVersion: v1, kind: ResourceQuota, metadata: {name: rq}, spec: {hard: {pods: "10", limits.cpu: "4", requests.memory: 1Gi}}}
  status: {hard: {pods: "10", limits.cpu: "4", requests.memory: 1Gi}, used: {pods: "1", limits.cpu: "1"}}
- case: priority class
  at: apis/scheduling.k8s.io/v1/priorityclasses
  object: {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 1000}
  changes:
  - {with: {value: 2000}}
  - {with: {preemptionPolicy: Never}}
- case: node
  at: api/v1/nodes
  object: {apiVersion: v1, kind: Node, metadata: {name: n1, labels: {node-role.kubernetes.io/worker: "", kubernetes.io/role: front}}, spec: {unschedulable: true}}
  status: {capacity: {cpu: "4"}, conditions: [{type: Ready, status: "True"}], addresses: [{type: InternalIP, address: 10.1.1.1}], nodeInfo: {architecture: amd64, bootID: "", containerRuntimeVersion: c, kernelVersion: k, kubeProxyVersion: "", kubeletVersion: v1.36.3, machineID: "", operatingSystem: linux, osImage: Debian, systemUUID: ""}}
- case: node without anything
  at: api/v1/nodes
  object: {apiVersion: v1, kind: Node, metadata: {name: n2}}
- case: event
  at: api/v1/namespaces/t/events
  object: {apiVersion: v1, kind: Event, metadata: {name: ev}, involvedObject: {apiVersion: v1, kind: Pod, namespace: t, name: least, fieldPath: "spec.containers{main}"}, reason: Started, message: " started \n", type: Normal, source: {component: kubelet, host: n1}, firstTimestamp: "2026-01-01T00:00:00Z", lastTimestamp: "2026-01-01T01:00:00Z", count: 3}
- case: event in another namespace
  at: api/v1/namespaces/t/events
  object: {apiVersion: v1, kind: Event, metadata: {name: evns}, involvedObject: {kind: Pod, namespace: other, name: least}}
- case: new event
  at: apis/events.k8s.io/v1/namespaces/t/events
  object: {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: evnew}, regarding: {apiVersion: v1, kind: Pod, namespace: t, name: least}, eventTime: "2026-01-01T00:00:00.123456Z", reportingController: c.example.com, reportingInstance: c-1, action: Start, reason: Started, type: Normal, note: hello, series: {count: 2, lastObservedTime: "2026-01-01T00:00:00.123456Z"}}
- case: new event without what it needs
  at: apis/events.k8s.io/v1/namespaces/t/events
  object: {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: evno}}
- case: lease
  at: apis/coordination.k8s.io/v1/namespaces/t/leases
  object: {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: lease}, spec: {holderIdentity: me, leaseDurationSeconds: 15, renewTime: "2026-01-01T00:00:00.000001Z"}}
- case: lease of no time
  at: apis/coordination.k8s.io/v1/namespaces/t/leases
  object: {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: leaseno}, spec: {leaseDurationSeconds: 0, leaseTransitions: -1}}

# --- storage ---
- case: claim
  at: api/v1/namespaces/t/persistentvolumeclaims
  object: {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], storageClassName: fast, resources: {requests: {storage: 1Gi}}}}
  changes:
  - {with: {spec: {accessModes: [ReadWriteMany]}}}
  - {with: {spec: {resources: {requests: {storage: 2Gi}}}}}
  - {with: {spec: {volumeName: pv}}}
- case: claim of nothing
  at: api/v1/namespaces/t/persistentvolumeclaims
  object: {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: datano}, spec: {}}
- case: volume
  at: api/v1/persistentvolumes
  object: {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv}, spec: {capacity: {storage: 10Gi}, accessModes: [ReadWriteOnce, ReadOnlyMany], hostPath: {path: /data}, claimRef: {namespace: t, name: data}}}
- case: volume of nothing
  at: api/v1/persistentvolumes
  object: {apiVersion: v1, kind: PersistentVolume, metadata: {name: pvno}, spec: {}}
- case: storage class
  at: apis/storage.k8s.io/v1/storageclasses
  object: {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}, provisioner: example.com/fast}
  changes:
  - {with: {provisioner: example.com/slow}}
- case: storage class of nothing
  at: apis/storage.k8s.io/v1/storageclasses
  object: {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: slow}, reclaimPolicy: Odd}

# --- networking, policy, autoscaling ---
- case: ingress
  at: apis/networking.k8s.io/v1/namespaces/t/ingresses
  object: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: ing}, spec: {ingressClassName: nginx, tls: [{hosts: [a.example.com]}], rules: [{host: a.example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: s, port: {number: 80}}}}]}}, {host: b.example.com}]}}
  status: {loadBalancer: {ingress: [{ip: 1.2.3.4}]}}
- case: ingress of nothing
  at: apis/networking.k8s.io/v1/namespaces/t/ingresses
  object: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: ingno}, spec: {rules: [{http: {paths: [{path: x, pathType: Prefix, backend: {service: {name: s}}}, {backend: {}}]}}]}}
- case: ingress without rules
  at: apis/networking.k8s.io/v1/namespaces/t/ingresses
  object: {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: ingnone}, spec: {}}
- case: ingress class
  at: apis/networking.k8s.io/v1/ingressclasses
  object: {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx, annotations: {ingressclass.kubernetes.io/is-default-class: "true"}}, spec: {controller: example.com/nginx, parameters: {apiGroup: k8s.example.com, kind: Par, name: p, scope: Cluster}}}
- case: network policy
  at: apis/networking.k8s.io/v1/namespaces/t/networkpolicies
  object: {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: netpol}, spec: {podSelector: {matchLabels: {a: b}}, ingress: [{ports: [{port: 80}], from: [{podSelector: {}}]}]}}
- case: network policy out
  at: apis/networking.k8s.io/v1/namespaces/t/networkpolicies
  object: {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: netout}, spec: {podSelector: {}, egress: [{to: [{ipBlock: {cidr: 10.0.0.0/8}}]}]}}
- case: disruption budget
  at: apis/policy/v1/namespaces/t/poddisruptionbudgets
  object: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: pdb}, spec: {minAvailable: "50%", selector: {matchLabels: {a: b}}}}
- case: disruption budget of both
  at: apis/policy/v1/namespaces/t/poddisruptionbudgets
  object: {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: pdbno}, spec: {minAvailable: 1, maxUnavailable: 1, selector: {}}}
- case: autoscaler
  at: apis/autoscaling/v2/namespaces/t/horizontalpodautoscalers
  object: {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: hpa}, spec: {maxReplicas: 5, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: least}, behavior: {scaleDown: {stabilizationWindowSeconds: 10}}}}
- case: old autoscaler
  at: apis/autoscaling/v1/namespaces/t/horizontalpodautoscalers
  object: {apiVersion: autoscaling/v1, kind: HorizontalPodAutoscaler, metadata: {name: hpa1}, spec: {maxReplicas: 5, minReplicas: 2, targetCPUUtilizationPercentage: 60, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: least}}}
- case: autoscaler of nothing
  at: apis/autoscaling/v2/namespaces/t/horizontalpodautoscalers
  object: {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: hpano}, spec: {minReplicas: 3, maxReplicas: 0, scaleTargetRef: {kind: "", name: ""}}}

# --- access, registration ---
- case: role
  at: apis/rbac.authorization.k8s.io/v1/namespaces/t/roles
  object: {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: "role:x"}, rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]}
- case: role with bad rules
  at: apis/rbac.authorization.k8s.io/v1/namespaces/t/roles
  object: {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: bad}, rules: [{resources: [pods], verbs: [get]}, {apiGroups: [""], resources: [pods]}, {nonResourceURLs: [/x], verbs: [get]}]}
- case: cluster role
  at: apis/rbac.authorization.k8s.io/v1/clusterroles
  object: {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: agg}, aggregationRule: {clusterRoleSelectors: [{matchLabels: {a: b}}]}}
- case: role binding
  at: apis/rbac.authorization.k8s.io/v1/namespaces/t/rolebindings
  object: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: rb}, roleRef: {kind: Role, name: "role:x"}, subjects: [{kind: User, name: bob}, {kind: Group, name: devs}, {kind: ServiceAccount, name: robot, namespace: t}]}
  changes:
  - {with: {roleRef: {name: other}}}
- case: role binding of nothing
  at: apis/rbac.authorization.k8s.io/v1/namespaces/t/rolebindings
  object: {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: rbno}, roleRef: {kind: Odd, name: ""}, subjects: [{kind: Odd, name: bob}, {kind: ServiceAccount, name: robot}]}
- case: cluster role binding
  at: apis/rbac.authorization.k8s.io/v1/clusterrolebindings
  object: {apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: crb}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: agg}, subjects: [{kind: User, name: bob}]}
- case: signing request
  at: apis/certificates.k8s.io/v1/certificatesigningrequests
  object: {apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, metadata: {name: csr}, spec: {signerName: example.com/signer, expirationSeconds: 3600, usages: [client auth], request: CSR}}
  changes:
  - {with: {status: {conditions: [{type: Approved, status: "True", reason: R, message: M}]}}, at: approval}
  - {with: {spec: {usages: [server auth]}}}
- case: signing request of nothing
  at: apis/certificates.k8s.io/v1/certificatesigningrequests
  object: {apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, metadata: {name: csrno}, spec: {signerName: nosigner, request: AAEC}}
- case: mutating webhooks
  at: apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations
  object: {apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: mut}, webhooks: [{name: a.example.com, sideEffects: None, admissionReviewVersions: [v1], failurePolicy: Ignore, clientConfig: {service: {name: s, namespace: nope}}, rules: [{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [things]}]}]}
- case: validating webhooks
  at: apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations
  object: {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: val}, webhooks: [{name: a.example.com, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {url: "https://example.com/x"}, rules: [{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [things]}]}]}
- case: webhooks of nothing
  at: apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations
  object: {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: valno}, webhooks: [{name: a, admissionReviewVersions: [], clientConfig: {}}]}
- case: api service
  at: apis/apiregistration.k8s.io/v1/apiservices
  object: {apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1.thing.example.com}, spec: {group: thing.example.com, version: v1, groupPriorityMinimum: 100, versionPriority: 10, service: {name: s, namespace: t}, insecureSkipTLSVerify: true}}
- case: api service of nothing
  at: apis/apiregistration.k8s.io/v1/apiservices
  object: {apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: x}, spec: {group: thing.example.com, version: v1, service: {name: s, namespace: t}}}
