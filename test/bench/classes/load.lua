-- Makes wrk POST to objects chosen at random. The arguments are the path, with %d for the number of
-- the object, the count of objects, and optionally a prefix for idempotency keys, of which each
-- request gets its own. One JSON line reports the result.
local heads = {}
local prefix
local sent = 0

function init(args)
  prefix = args[3]
  for number = 1, tonumber(args[2]) do
    heads[number] = wrk.format("POST", string.format(args[1], number)):sub(1, -3)
  end
end

function request()
  sent = sent + 1
  local key = prefix and ("Idempotency-Key: " .. math.random(1e9) .. prefix .. sent .. "\r\n") or ""
  return heads[math.random(#heads)] .. key .. "\r\n"
end

function done(summary)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.timeout + errors.status
  local line = '{"operations":%d,"seconds":%f,"failed":%d}\n'
  io.write(string.format(line, summary.requests, summary.duration / 1e6, failed))
end
