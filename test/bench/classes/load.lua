-- Makes wrk POST to objects chosen at random. The arguments are the path, with %s for the number of
-- the object; the count of objects; a text that is unique to this run; and "true" if each request
-- gets an idempotency key of its own. With a count of 0, each request starts a workflow
-- on a new object, and its result is checked. One JSON line reports the result.
local heads = {}
local path, unique, isKeyed
local sent = 0
local threads = {}
wrong = 0

function setup(thread)
  table.insert(threads, thread)
end

function init(args)
  path, unique, isKeyed = args[1], args[3], args[4] == "true"
  for number = 1, tonumber(args[2]) do
    heads[number] = wrk.format("POST", string.format(path, number)):sub(1, -3)
  end
  if #heads > 0 then return end
  function response(_, _, body)
    if body ~= "45" then wrong = wrong + 1 end
  end
end

function request()
  sent = sent + 1
  local id = math.random(1e9) .. unique .. sent
  if #heads == 0 then
    local headers = { ["Content-Type"] = "application/json", ["Idempotency-Key"] = isKeyed and id or nil }
    return wrk.format("POST", string.format(path, id), headers, '{"number":20}')
  end
  return heads[math.random(#heads)] .. (isKeyed and ("Idempotency-Key: " .. id .. "\r\n") or "") .. "\r\n"
end

function done(summary)
  local errors = summary.errors
  local refused = math.max(errors.status, threads[1]:get("wrong"))
  local failed = errors.connect + errors.read + errors.write + errors.timeout + refused
  local line = '{"operations":%d,"seconds":%f,"failed":%d}\n'
  io.write(string.format(line, summary.requests, summary.duration / 1e6, failed))
end
