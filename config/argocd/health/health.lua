-- Health of an object of this project: what its conditions say about its newest spec.
local health = { status = "Progressing", message = "waiting for the operator" }
local status = obj.status
if status == nil or (status.observedGeneration or -1) < (obj.metadata.generation or 0) then
  return health
end
local conditions = {}
for _, condition in ipairs(status.conditions or {}) do
  conditions[condition.type] = condition
end
local function is(name)
  return conditions[name] ~= nil and conditions[name].status == "True"
end
-- Reasons of work that goes on by itself.
local waits = { Deleting = true, Pending = true, Unconfirmed = true, WaitingForDependency = true }
local ready = conditions.Ready
if ready == nil then
  return health
end
health.message = ready.reason .. ": " .. (ready.message or "")
if is("CallsFailing") then
  health.message = health.message .. "; CallsFailing: " .. (conditions.CallsFailing.message or "")
end
-- Goals never change the health: traffic must not hold up a later sync wave, which may be the remedy.
local goals = conditions.NfrMet
if goals ~= nil and (goals.status == "False" or goals.reason == "Unproven") then
  health.message = health.message .. "; goals " .. goals.reason .. ": " .. (goals.message or "")
end
-- Only these reasons condemn the current version. The others can come from one old or bad call.
local condemns = { CodeChanged = true, FailureRate = true }
-- A suspended object that still serves is Ready, so this test comes first.
if ready.reason == "Suspended" and not is("Stalled") then
  health.status = "Suspended"
elseif is("CallsFailing") and condemns[conditions.CallsFailing.reason] then
  health.status = "Degraded"
elseif is("Ready") then
  health.status = "Healthy"
elseif is("Stalled") then
  health.status = "Degraded"
elseif is("Reconciling") or waits[ready.reason] then
  health.status = "Progressing"
else
  health.status = "Degraded"
end
return health
