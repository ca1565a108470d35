-- Health of an Application, which Argo CD leaves out since 1.8: without it the next wave of
-- Applications does not wait. Source: Argo CD's manual, "Resource Health", "Argocd App".
local health = { status = "Progressing", message = "" }
if obj.status ~= nil and obj.status.health ~= nil then
  health.status = obj.status.health.status
  if obj.status.health.message ~= nil then
    health.message = obj.status.health.message
  end
end
-- A new Application can be Healthy before it has applied anything, so its first automated sync must
-- end before the next wave starts. `history` has the syncs that have succeeded.
if health.status == "Healthy" and obj.status.history == nil then
  local policy = obj.spec ~= nil and obj.spec.syncPolicy or {}
  local isSynced = obj.status.sync ~= nil and obj.status.sync.status == "Synced"
  local operation = obj.status.operationState or {}
  if policy.automated ~= nil and (not isSynced or operation.phase == "Running") then
    return { status = "Progressing", message = "waiting for its first sync" }
  end
end
return health
