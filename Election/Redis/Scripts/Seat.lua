-- The seat of one election; put in front of each script that touches it.
--   seat   "<token>:<candidate>" while held, "reserved:<candidate>" during a hand-over, absent when free
--   term   hash of the last term: token, address, since, lease; and released (a token), seq (number of the last
--          message), first (the first token since the data began)
--   line   sorted set of waiting candidates: highest priority first, then "<node>#<incarnation>" in byte order
local seat, term, line, fence = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
-- In a cluster there are two channels for each message: see RedisKeys.Routed.
-- The client's channelPrefix comes last because it can contain any character.
local prefix, routed, client_prefix = string.match(ARGV[1], '^([^|]*)|([^|]*)|(.*)$')
prefix = client_prefix .. prefix
if routed ~= '' then routed = client_prefix .. routed end
local me = ARGV[2]
local HEAD = 8

-- tostring() would turn a token into 1.79e+15.
local function whole(number)
  return string.format('%.0f', number)
end

local function microseconds()
  local time = redis.call('TIME')
  return tonumber(time[1]) * 1000000 + tonumber(time[2])
end

-- What a waiting or observing node has to know; the same fields in answers and in messages.
local function state()
  local held = redis.call('GET', seat)
  local last = redis.call('HMGET', term, 'token', 'address', 'since', 'lease', 'released', 'seq')
  local kind, holder, token, left = 'free', '', last[1] or '0', 0
  if held then
    local word, who = string.match(held, '^([^:]*):(.*)$')
    kind, holder, left = 'held', who, redis.call('PTTL', seat)
    if word == 'reserved' then kind = 'reserved' else token = word end
  end
  return {kind, whole(left), token, holder, last[2] or '', last[3] or '0', last[4] or '0', last[5] or '0', last[6] or '0',
    whole(redis.call('ZCARD', line)), unpack(redis.call('ZRANGE', line, 0, HEAD - 1))}
end

-- Redis does not roll back a script that fails, so a refused notification must not raise an error.
local function try_publish(channel, message)
  local receivers = redis.pcall('PUBLISH', channel, message)
  return type(receivers) == 'number' and receivers or nil
end

-- Returns the number of subscribers that received the message, or nil if the server refused every channel.
local function publish(channel, message)
  local receivers = try_publish(prefix .. channel, message)
  if routed == '' then return receivers end
  local in_slot = try_publish(routed .. channel, message)
  return (receivers or in_slot) and (receivers or 0) + (in_slot or 0)
end

local function tell()
  redis.call('HINCRBY', term, 'seq', 1)
  publish('news', table.concat(state(), '\n'))
end
