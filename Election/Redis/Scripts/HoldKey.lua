-- Keeps a Redis key set for ARGV[1] microseconds and returns the time at which it was set. If scripts are atomic, no
-- other connection can see the key.
local function microseconds()
  local time = redis.call('TIME')
  return tonumber(time[1]) * 1000000 + tonumber(time[2])
end

redis.call('SET', KEYS[1], '1', 'PX', '60000')
local start = microseconds()
local elapsed = 0
-- The busy wait also ends if the server's clock is set back.
while elapsed >= 0 and elapsed < tonumber(ARGV[1]) do elapsed = microseconds() - start end
redis.call('DEL', KEYS[1])
return string.format('%.0f', start)
