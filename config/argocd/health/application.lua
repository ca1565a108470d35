-- Health of an Application, which Argo CD leaves out since 1.8: without it the next wave of
-- Applications does not wait. Source: Argo CD's manual, "Resource Health", "Argocd App".
local health = { status = "Progressing", message = "" }
if obj.status ~= nil and obj.status.health ~= nil then
  health.status = obj.status.health.status
  if obj.status.health.message ~= nil then
    health.message = obj.status.health.message
  end
end
return health
