# A health check for Argo CD. For StatefulSets with the label
# etcdroll.dev/managed=true, it reads the annotations that etcdroll writes. For
# all others, it gives the same answers as Argo CD's built-in check, because
# this check replaces the built-in one for all StatefulSets.
#
#   kubectl -n argocd patch configmap argocd-cm --type=merge --patch-file=config/gitops/argocd/argocd-cm.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
  labels: {app.kubernetes.io/name: argocd-cm, app.kubernetes.io/part-of: argocd}
data:
  resource.customizations.health.apps_StatefulSet: |
    local status = obj.status or {}
    local labels = obj.metadata.labels or {}
    local notes = obj.metadata.annotations or {}
    local generation = obj.metadata.generation or 0
    local observed = status.observedGeneration or 0
    local replicas = obj.spec.replicas or 1
    local ready = status.readyReplicas or 0
    local updated = status.updatedReplicas or 0

    local function verdict(code, message)
      return {status = code, message = message}
    end

    local function managed()
      local phase = notes["etcdroll.dev/phase"]
      local why = notes["etcdroll.dev/reason"] or "Pending"
      if notes["etcdroll.dev/message"] ~= nil then
        why = why .. ": " .. notes["etcdroll.dev/message"]
      end
      local target = status.updateRevision
      local release = notes["etcdroll.dev/release"]
      local halt = notes["etcdroll.dev/halt-id"]

      -- A halt belongs to one revision. It ends when the template changes, or
      -- when a person resumes this halt.
      if phase == "Halted" and notes["etcdroll.dev/halted-revision"] == target
        and notes["etcdroll.dev/resume"] ~= halt then
        return verdict("Degraded", why)
      end
      -- Waiting cannot help a refused template. A new override may.
      if (phase == "Blocked" or phase == "Paused") and target ~= nil and notes["etcdroll.dev/refused-revision"] == target
        and (notes["etcdroll.dev/refused-despite"] or "") == (notes["etcdroll.dev/override"] or "") then
        return verdict("Degraded", why)
      end
      if phase == "Converged" and target ~= nil and notes["etcdroll.dev/converged-revision"] == target
        and (release == nil or release == notes["etcdroll.dev/converged"]) then
        if ready < replicas then
          return verdict("Progressing", "converged; " .. ready .. " of " .. replicas .. " pods are ready")
        end
        return verdict("Healthy", "converged at " .. target)
      end
      local paused = notes["etcdroll.dev/paused"] or ""
      if (paused ~= "" and paused ~= "false") or notes["etcdroll.dev/reason"] == "NotApproved" then
        return verdict("Suspended", why)
      end
      return verdict("Progressing", why)
    end

    local function builtin()
      local strategy = obj.spec.updateStrategy or {}
      if ready < replicas then
        return verdict("Progressing", "Waiting for " .. (replicas - ready) .. " pods to be ready...")
      end
      if strategy.type == "RollingUpdate" and strategy.rollingUpdate ~= nil then
        local wanted = replicas - (strategy.rollingUpdate.partition or replicas)
        if updated < wanted then
          return verdict("Progressing", "Waiting for partitioned roll out to finish: " .. updated .. " out of " .. wanted .. " new pods have been updated...")
        end
        return verdict("Healthy", "partitioned roll out complete: " .. updated .. " new pods have been updated...")
      end
      if strategy.type == "OnDelete" then
        return verdict("Healthy", "statefulset has " .. ready .. " ready pods")
      end
      if status.updateRevision ~= status.currentRevision then
        return verdict("Progressing", "waiting for statefulset rolling update to complete " .. updated .. " pods at revision " .. (status.updateRevision or "") .. "...")
      end
      return verdict("Healthy", "statefulset rolling update complete " .. (status.currentReplicas or 0) .. " pods at revision " .. (status.currentRevision or "") .. "...")
    end

    if observed == 0 or generation > observed then
      return verdict("Progressing", "Waiting for statefulset spec update to be observed...")
    end
    if labels["etcdroll.dev/managed"] == "true" then
      return managed()
    end
    return builtin()
