# For each file in states/: the health that Argo CD must show, a part of its message, and the status of Flux's kstatus.
# kstatus has Failed only for what no retry can fix, so a failure that the operator retries is InProgress.
model-new: {argo: Progressing, message: Waiting for the operator, kstatus: InProgress}
model-no-workers: {argo: Progressing, message: NoEndpoints, kstatus: InProgress}
model-loading: {argo: Progressing, message: Loading, kstatus: InProgress}
model-ready: {argo: Healthy, message: 2 ready endpoints, kstatus: Current}
model-stale: {argo: Progressing, message: Waiting for the operator, kstatus: InProgress}
model-source-failed: {argo: Degraded, message: SourceNotFound, kstatus: InProgress}
model-name-conflict: {argo: Degraded, message: NameConflict, kstatus: Failed}
model-update-paused: {argo: Degraded, message: paused, kstatus: InProgress}
model-suspended: {argo: Suspended, message: spec.suspend, kstatus: Current}
model-suspended-with-edit: {argo: Suspended, message: spec.suspend, kstatus: InProgress}
model-scaled-to-zero: {argo: Suspended, message: ScaledToZero, kstatus: InProgress}
model-canary-ready: {argo: Healthy, message: 2 ready endpoints, kstatus: Current}
model-canary-failing: {argo: Degraded, message: "CanaryReady: SourceNotFound", kstatus: InProgress}
model-on-demand-ready: {argo: Healthy, message: Loaded when a request needs it, kstatus: Current}
model-on-demand-source-failed: {argo: Degraded, message: SourceNotFound, kstatus: InProgress}
model-deleting: {argo: Progressing, message: before deletion, kstatus: Terminating}
model-idle: {argo: Healthy, message: The workers are idle, kstatus: Current}
model-waking: {argo: Healthy, message: requests wait, kstatus: Current}
model-new-while-idle: {argo: Progressing, message: Waking, kstatus: InProgress}
graph-new: {argo: Progressing, message: Waiting for the operator, kstatus: InProgress}
graph-pending: {argo: Progressing, message: cannot be scheduled, kstatus: InProgress}
graph-ready: {argo: Healthy, message: All resources are ready, kstatus: Current}
graph-stale: {argo: Progressing, message: Waiting for the operator, kstatus: InProgress}
graph-update-paused: {argo: Degraded, message: The new workers cannot serve big, kstatus: InProgress}
graph-invalid: {argo: Degraded, message: Validation failed, kstatus: Failed}
graph-refused: {argo: Degraded, message: exceeded quota, kstatus: InProgress}
graph-idle: {argo: Healthy, message: the next request starts them, kstatus: Current}
graph-waking: {argo: Healthy, message: All resources are ready, kstatus: Current}
graph-wake-failed: {argo: Degraded, message: cannot start, kstatus: InProgress}
component-new: {argo: Progressing, message: Waiting for the operator, kstatus: InProgress}
component-pending: {argo: Progressing, message: cannot be scheduled, kstatus: InProgress}
component-refused: {argo: Degraded, message: hostname, kstatus: InProgress}
component-ready: {argo: Healthy, message: Deployment is ready, kstatus: Current}
component-idle: {argo: Healthy, message: Idle, kstatus: Current}
component-waking: {argo: Healthy, message: Waking, kstatus: InProgress}
component-wake-failed: {argo: Degraded, message: Deployment is not ready, kstatus: InProgress}
scaling-adapter-new: {argo: Progressing, message: Waiting for the operator, kstatus: InProgress}
scaling-adapter-stale: {argo: Progressing, message: Waiting for the operator, kstatus: InProgress}
scaling-adapter-ready: {argo: Healthy, message: wanted replicas, kstatus: Current}
