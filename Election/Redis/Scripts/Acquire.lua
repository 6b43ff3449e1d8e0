-- Acquires the lease for a candidate, or adds the candidate to the queue and returns the state that it must wait for.
-- known_tokens: the unexpired terms that the candidate has seen. A server that lost its data would grant a lease that
--   another node still trusts, so each of these terms must be recorded as released, either itself or through a later
--   term since the last data loss. It is not enough that a later term was handed over to this candidate: that term may
--   have been granted to a request from before the data loss, whose sender knew nothing of the earlier term.
-- orphan: the token of a term of this incarnation whose grant response was lost. It is named explicitly, so that a
--   delayed copy of an abandoned request cannot replace a newer term of the same candidate.
-- deadline: the server time in microseconds after which the client no longer waits for the result, or 0 if unknown. A
--   stalled server executes requests that were abandoned long ago, and such a term would block every candidate for a
--   lease duration.
-- verified: the run IDs of the Garnet processes that are known to run scripts atomically.
local priority, lease_ms, highest_seen = ARGV[3], ARGV[4], ARGV[5]
local known_tokens, orphan, address = ARGV[6], ARGV[7], ARGV[8]
local deadline, now = tonumber(ARGV[9]), microseconds()
if deadline > 0 and now > deadline then return {'late'} end
local unverified = unverified_garnet(ARGV[10] or '')
if unverified then return {'unverified', unverified} end

-- The leader of an evicted lease keeps working until its next renewal, so the lease is restored for its remaining time.
-- Returns the lease, or nil if the last term has expired or was released.
local function restore_evicted_lease()
  local last = redis.call('HMGET', term_key, 'copy', 'token', 'released')
  local expiry, token, holder = string.match(last[1] or '', '^(%d+):(%d+):(.*)$')
  if not token or token ~= last[2] or token == last[3] then return nil end
  local remaining = tonumber(expiry) - math.floor(now / 1000)
  if remaining <= 0 then return nil end
  redis.call('SET', lease_key, token .. ':' .. holder, 'PX', format_int(remaining))
  publish_state()
  return token .. ':' .. holder
end

local current = redis.call('GET', lease_key) or restore_evicted_lease()
local is_own = current == 'reserved:' .. candidate or (orphan ~= '0' and current == orphan .. ':' .. candidate)
local released = tonumber(redis.call('HGET', term_key, 'released') or '0')
local first = tonumber(redis.call('HGET', term_key, 'first') or '0')
local known_terms_ended = true
for number in string.gmatch(known_tokens, '%d+') do
  local token = tonumber(number)
  if released ~= token and not (first <= token and released > token) then known_terms_ended = false end
end
if known_terms_ended and (is_own or not current) then
  -- The last fencing token is read from both the term key and the fence key, because either may have been evicted.
  local stored = tonumber(redis.call('HGET', term_key, 'token') or '0')
  local fenced = tonumber(string.match(redis.call('GET', fence) or '', '^%d+') or '0')
  local token = format_int(math.max(stored + 1, fenced + 1, tonumber(highest_seen) + 1, tonumber(orphan) + 1, now))
  if is_own then redis.call('DEL', lease_key) end
  -- SET NX fails only if the server interleaves scripts. The candidate then waits like any other.
  if redis.call('SET', lease_key, token .. ':' .. candidate, 'NX', 'PX', lease_ms) then
    local since = format_int(math.floor(now / 1000))
    local copy = lease_copy(token, now, lease_ms)
    redis.call('HSET', term_key, 'token', token, 'address', address, 'since', since, 'lease', lease_ms, 'copy', copy)
    redis.call('HSETNX', term_key, 'first', token)
    redis.call('ZREM', queue_key, candidate)
    -- The grant itself fences off earlier terms, before the new leader's first write.
    redis.call('SET', fence, token .. ':' .. candidate)
    publish_state()
    return {'granted', token, (stored > 0 and released == stored) and 'released' or ''}
  end
end

local ttl = current and redis.call('PTTL', lease_key) or 0
-- A lease without an expiry, for example after a manual PERSIST, would never become free.
if ttl < 0 then redis.call('PEXPIRE', lease_key, lease_ms) end
local limited = limit_remaining(ttl, redis.call('HGET', term_key, 'lease'))
if limited < ttl then
  redis.call('PEXPIRE', lease_key, format_int(limited))
  -- Otherwise, the expired lease would look evicted, and be restored.
  redis.call('HSET', term_key, 'copy', format_int(math.floor(now / 1000) + limited) .. ':' .. current)
end
redis.call('ZADD', queue_key, -tonumber(priority), candidate)
return {format_int(redis.call('ZRANK', queue_key, candidate)), format_int(now), unpack(state())}
