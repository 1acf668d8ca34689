# Argo CD health checks for dynamod's kinds. Copy the keys into argocd-cm, or:
#   kubectl -n argocd patch configmap argocd-cm --type merge --patch-file deploy/argocd/health.yaml
# The scripts need none of the Lua libraries that Argo CD leaves closed.
data:
  resource.customizations.health.nvidia.com_DynamoModel: |
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do conditions[condition.type] = condition end
    local function health(word, condition)
      return {status = word, message = condition.type .. ": " .. condition.reason .. ": " .. condition.message}
    end
    -- Reasons that pass without anybody's help, or when the workers have started. All others are failures.
    local transient = {
      Loaded = true, CoveredByPeer = true, EndpointsDiscovered = true, OnDemand = true, ServicesFound = true, Promoting = true,
      Loading = true, Reloading = true, Unloading = true, Resolving = true, Waiting = true, WorkerStarting = true,
      PodNotReady = true, NotReady = true, NoReadyEndpoints = true, NoEndpoints = true, NoServicesFound = true,
      NoGateway = true, GatewayRequired = true,
      Verified = true, Downloading = true, Verifying = true, Idle = true, Waking = true,
    }

    if obj.metadata.deletionTimestamp and status.weights then
      return {status = "Progressing", message = "Waiting until no workload names it in dynamod.dev/weights"}
    end
    if obj.metadata.deletionTimestamp then
      return {status = "Progressing", message = "Unloading the adapter before deletion"}
    end
    local ready, canary = conditions.Ready, conditions.CanaryReady
    if not ready or status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "Waiting for the operator to observe the spec"}
    end
    if conditions.Stalled then return health("Degraded", conditions.Stalled) end
    if conditions.Degraded then return health("Degraded", conditions.Degraded) end
    if obj.spec and obj.spec.suspend then return {status = "Suspended", message = "spec.suspend is true"} end
    if ready.reason == "ScaledToZero" then return health("Suspended", ready) end
    if ready.status ~= "True" then
      for _, endpoint in ipairs(status.endpoints or {}) do
        if endpoint.reason and not transient[endpoint.reason] then return health("Degraded", ready) end
      end
      if not transient[ready.reason] then return health("Degraded", ready) end
    end
    if conditions.FetchFailed then return health("Degraded", conditions.FetchFailed) end
    if ready.status ~= "True" then return health("Progressing", ready) end
    if canary and canary.status ~= "True" then
      return health(transient[canary.reason] and "Progressing" or "Degraded", canary)
    end
    return {status = "Healthy", message = ready.message}

  resource.customizations.health.nvidia.com_DynamoGraphDeployment: |
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do conditions[condition.type] = condition end
    local ready, conflict = conditions.Ready, conditions.OwnershipConflict

    if obj.metadata.deletionTimestamp then return {status = "Progressing", message = "Being deleted"} end
    -- A reconcile that fails advances only the condition's observedGeneration.
    if not ready or (ready.observedGeneration or status.observedGeneration) ~= obj.metadata.generation then
      return {status = "Progressing", message = "Waiting for the operator to observe the spec"}
    end
    local paused = conditions.UpdatePaused
    if paused and paused.status == "True" then return {status = "Degraded", message = paused.message} end
    local idle = conditions.Idle
    if idle and idle.reason == "WakeFailed" then return {status = "Degraded", message = idle.message} end
    if ready.status == "True" then
      return {status = "Healthy", message = idle and idle.status == "True" and idle.message or ready.message}
    end
    if status.state == "failed" or (conflict and conflict.status == "True") then
      return {status = "Degraded", message = ready.message}
    end
    return {status = "Progressing", message = ready.message}

  resource.customizations.health.nvidia.com_DynamoComponentDeployment: |
    local status = obj.status or {}
    local available
    for _, condition in ipairs(status.conditions or {}) do
      if condition.type == "Available" then available = condition end
    end

    if obj.metadata.deletionTimestamp then return {status = "Progressing", message = "Being deleted"} end
    -- The operator changes the replicas to idle and wake the workers, which is no deployment.
    local idle = (obj.metadata.annotations or {})["dynamod.dev/idle-state"]
    if idle == "Idle" or idle == "Waking" then return {status = "Healthy", message = idle} end
    if idle == "WakeFailed" then return {status = "Degraded", message = available and available.message or idle} end
    if not available or (available.observedGeneration or status.observedGeneration) ~= obj.metadata.generation then
      return {status = "Progressing", message = "Waiting for the operator to observe the spec"}
    end
    if available.status == "True" then return {status = "Healthy", message = available.message} end
    return {status = available.reason == "DeploymentNotReady" and "Progressing" or "Degraded", message = available.message}

  resource.customizations.health.nvidia.com_DynamoGraphDeploymentScalingAdapter: |
    local status = obj.status or {}

    if obj.metadata.deletionTimestamp then return {status = "Progressing", message = "Being deleted"} end
    if status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "Waiting for the operator to scale the component"}
    end
    return {status = "Healthy", message = "The graph has the wanted replicas in its spec"}
