-- Handover functions, inserted after Lease.lua in every script that can hand over the lease.

-- Reserves the lease for the best live waiter. A notification without a receiver means that the waiter is dead, so the
-- next one is tried immediately and dead waiters cause no delay. While live waiters can look dead, the best one gets
-- the reservation anyway. Otherwise a leader that yields to it could win the free lease again and again.
local function hand_over()
  local lease_ms = tonumber(redis.call('HGET', term_key, 'lease') or '1000')
  local grace = format_int(math.max(1, math.floor(math.min(lease_ms / 4, 250))))
  local best = redis.call('ZRANGE', queue_key, 0, 0)[1]
  while best do
    redis.call('ZREM', queue_key, best)
    local receivers = publish('turn:' .. best, '')
    if receivers ~= 0 or has_relayed_waiters() then
      -- A candidate that cannot be notified polls within a lease duration. Until then the old leader must not reacquire
      -- the lease.
      redis.call('SET', lease_key, 'reserved:' .. best, 'PX', receivers and grace or format_int(lease_ms))
      return publish_state()
    end
    best = redis.call('ZRANGE', queue_key, 0, 0)[1]
  end
  redis.call('DEL', lease_key)
  publish_state()
end

-- Releases the lease of one specific term to the best waiter. Returns 1 if that term held the lease, otherwise 0.
local function release(token)
  if redis.call('GET', lease_key) ~= token .. ':' .. candidate then return 0 end
  -- Start with a write that needs no memory. A server that is out of memory rejects the other writes, but not once a
  -- script has already written.
  redis.call('DEL', lease_key)
  redis.call('HSET', term_key, 'released', token)
  hand_over()
  return 1
end

-- Removes a candidate from the queue. If the lease was reserved for it, the reservation passes to the next waiter.
local function withdraw()
  redis.call('ZREM', queue_key, candidate)
  if redis.call('GET', lease_key) == 'reserved:' .. candidate then hand_over() end
  return 1
end
