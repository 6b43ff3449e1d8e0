-- Only the first waiter monitors the leader's connection. Dead waiters are removed from the head of the queue, and the
-- message of this renewal notifies the next waiter that it is now first.
local function has_subscriber(channel)
  -- Without permission for PUBSUB, assume that every waiter is subscribed, so that the renewal does not fail.
  local count = redis.pcall('PUBSUB', 'NUMSUB', channel)[2]
  return not count or count > 0
end

for _, waiter in ipairs(redis.call('ZRANGE', queue_key, 0, QUEUE_HEAD - 1)) do
  if has_subscriber(prefix .. 'turn:' .. waiter) or (routed ~= '' and has_subscriber(routed .. 'turn:' .. waiter)) then
    break
  end
  if has_relayed_waiters() then break end
  redis.call('ZREM', queue_key, waiter)
end
