-- Returns fields of INFO, which a client without allowAdmin cannot send itself. A field that the server hides is empty.
local function read(section, field)
  local info = redis.pcall('INFO', section)
  return type(info) == 'string' and string.match(info, '\n' .. field .. ':([%w-]+)') or ''
end

return {
  read('replication', 'role'), read('server', 'run_id'), read('memory', 'maxmemory'), read('memory', 'maxmemory_policy')
}
