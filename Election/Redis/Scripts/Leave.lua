-- Removes a member from the member list and the queue.
redis.call('HDEL', KEYS[5], candidate)
redis.call('ZREM', KEYS[6], candidate)
return withdraw()
