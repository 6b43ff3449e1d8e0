-- Shared definitions for the lease of one election, prepended to every script that accesses it.
-- lease_key: "<token>:<candidate>" while held, "reserved:<candidate>" during a handover, and absent when free.
-- term_key: a hash that describes the last term (token, address, since, lease). It also holds released (the last
--   released token), seq (the number of the last message), first (the first token since the data was created),
--   relayed (when a waiter last reported that it is subscribed on a replica, in milliseconds) and copy
--   ("<expiry in milliseconds>:<token>:<candidate>" of the lease, which a full server can evict, unlike this hash).
-- queue_key: a sorted set of the waiting candidates, by descending priority and then "<node>#<incarnation>" in byte
--   order.
local lease_key, term_key, queue_key, fence = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
-- In a cluster there are two channels for each message: see RedisKeys.RoutedChannel.
-- The client's channelPrefix comes last because it can contain any character.
local prefix, routed, client_prefix = string.match(ARGV[1], '^([^|]*)|([^|]*)|(.*)$')
prefix = client_prefix .. prefix
if routed ~= '' then routed = client_prefix .. routed end
local candidate = ARGV[2]
local QUEUE_HEAD = 8

-- tostring() would turn a fencing token into 1.79e+15.
local function format_int(number)
  return string.format('%.0f', number)
end

local function microseconds()
  local time = redis.call('TIME')
  return tonumber(time[1]) * 1000000 + tonumber(time[2])
end

local function lease_copy(token, now, lease_ms)
  return format_int(math.floor(now / 1000) + tonumber(lease_ms)) .. ':' .. token .. ':' .. candidate
end

-- Key expiry follows the server's wall clock, so after that was set back, a lease has more time left than its duration.
-- No leader trusts it for longer than the duration, which is false if the term key is missing.
local function limit_remaining(remaining, duration)
  return duration and math.min(remaining, tonumber(duration)) or remaining
end

-- Returns the lease state that waiting and observing nodes need. Script results and pub/sub messages use the same
-- fields.
local function state()
  local current = redis.call('GET', lease_key)
  local last = redis.call('HMGET', term_key, 'token', 'address', 'since', 'lease', 'released', 'seq')
  local status, holder, token, remaining = 'free', '', last[1] or '0', 0
  if current then
    local head, name = string.match(current, '^([^:]*):(.*)$')
    status, holder, remaining = 'held', name, limit_remaining(redis.call('PTTL', lease_key), last[4])
    if head == 'reserved' then status = 'reserved' else token = head end
  end
  return {status, format_int(remaining), token, holder,
    last[2] or '', last[3] or '0', last[4] or '0', last[5] or '0', last[6] or '0',
    format_int(redis.call('ZCARD', queue_key)), unpack(redis.call('ZRANGE', queue_key, 0, QUEUE_HEAD - 1))}
end

-- A waiter that is still subscribed on a demoted primary receives messages through replication, but this server does
-- not count it as a subscriber. Its report lasts for three heartbeats.
local function has_relayed_waiters()
  local term = redis.call('HMGET', term_key, 'relayed', 'lease')
  return term[1] and microseconds() / 1000 - tonumber(term[1]) < 3 * tonumber(term[2] or '0')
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

local function publish_state()
  redis.call('HINCRBY', term_key, 'seq', 1)
  publish('news', table.concat(state(), '\n'))
end
