-- Makes wrk POST to objects chosen at random. The arguments are the path, with %d for the number of
-- the object, and the count of objects. One JSON line reports the result.
local requests = {}

function init(args)
  for number = 1, tonumber(args[2]) do
    requests[number] = wrk.format("POST", string.format(args[1], number))
  end
end

function request()
  return requests[math.random(#requests)]
end

function done(summary)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.timeout + errors.status
  local line = '{"operations":%d,"seconds":%f,"failed":%d}\n'
  io.write(string.format(line, summary.requests, summary.duration / 1e6, failed))
end
