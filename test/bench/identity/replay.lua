-- Makes wrk send the requests of a file in turn. The argument is the file; a form feed ends each
-- request. One JSON line reports the result.
local requests, at = {}, 0

function init(args)
  for text in io.open(args[1], "rb"):read("*a"):gmatch("([^\f]+)\f") do
    requests[#requests + 1] = text
  end
end

function request()
  at = at % #requests + 1
  return requests[at]
end

function done(summary)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.timeout + errors.status
  local line = '{"operations":%d,"seconds":%f,"failed":%d}\n'
  io.write(string.format(line, summary.requests, summary.duration / 1e6, failed))
end
