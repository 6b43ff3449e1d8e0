-- Registers a member or records its heartbeat, and returns all members. If there are many and the caller did not
-- request all, it returns only the highest-ranked members, the leader and the caller, which avoids sending n * n rows
-- per lease duration.
-- The heartbeat of a waiting member also restores its queue entry, which may have been dropped while the member was
-- disconnected.
local members, ranks = KEYS[5], KEYS[6]
local priority, role, member_term, address, is_waiting = ARGV[3], ARGV[4], ARGV[5], ARGV[6], ARGV[7]
local head_size, wants_all, is_observer = tonumber(ARGV[8]), ARGV[9] == '1', ARGV[10] == '1'
local has_reconnected = ARGV[11] == '1'

local now = format_int(math.floor(microseconds() / 1000))
local previous = redis.call('HGET', members, candidate)
local joined = previous and string.match(previous, '^%d+') or now
redis.call('HSET', members, candidate, table.concat({joined, now, role, priority, member_term, address}, '\n'))
-- Observers are not ranked, because they would displace members that can lead from the heartbeat response.
if is_observer then
  redis.call('ZREM', ranks, candidate)
else
  redis.call('ZADD', ranks, -tonumber(priority), candidate)
end
-- The lease may have been granted to or reserved for the member while this request was in flight.
local current = redis.call('GET', lease_key)
local holder = current and string.match(current, '^[^:]*:(.*)$')
if is_waiting == '1' and holder ~= candidate then
  redis.call('ZADD', queue_key, -tonumber(priority), candidate)
  -- A client that has followed a moved primary may have left its subscriptions on the old one.
  if has_reconnected and redis.pcall('PUBSUB', 'NUMSUB', prefix .. 'turn:' .. candidate)[2] ~= 1 then
    redis.call('HSET', term_key, 'relayed', now)
  end
end

local count = redis.call('HLEN', members)
if wants_all or count <= head_size then return {count, 1, redis.call('HGETALL', members)} end
local names = redis.call('ZRANGE', ranks, 0, head_size - 1)
local ranked, head_count = #names, 0
names[#names + 1] = candidate
if holder then names[#names + 1] = holder end
local rows = {}
for i, record in ipairs(redis.call('HMGET', members, unpack(names))) do
  if record then
    rows[#rows + 1] = names[i]
    rows[#rows + 1] = record
    if i <= ranked then head_count = head_count + 1 end
  else
    redis.call('ZREM', ranks, names[i])
  end
end
return {count, 0, rows, head_count, ranked < head_size and 1 or 0}
