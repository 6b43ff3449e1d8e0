-- Returns the run ID of this server if it is a Garnet process that the client has not verified to run scripts
-- atomically. Redis and Valkey embed Lua 5.1 and Garnet does not, which saves them the INFO call.
local function unverified_garnet(verified)
  if _VERSION == 'Lua 5.1' then return nil end
  local info = redis.call('INFO', 'server')
  if not string.find(info, 'garnet_version', 1, true) then return nil end
  local run = string.match(info, 'run_id:(%w+)') or 'unknown'
  if not string.find(verified, run, 1, true) then return run end
  return nil
end

