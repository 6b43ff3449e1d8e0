-- Removes members without a recent heartbeat from the member list and the queue.
local members, ranks = KEYS[5], KEYS[6]
local timeout = tonumber(ARGV[3])

local now = microseconds() / 1000
local all = redis.call('HGETALL', members)
local removed = 0
for i = 1, #all, 2 do
  local last_heartbeat = tonumber(string.match(all[i + 1], '^%d+\n(%d+)') or '0')
  -- After the clock was set back, a dead member's heartbeat is in the future. A live member registers again.
  if math.abs(now - last_heartbeat) > timeout then
    redis.call('HDEL', members, all[i])
    redis.call('ZREM', ranks, all[i])
    redis.call('ZREM', queue_key, all[i])
    removed = removed + 1
  end
end
return removed
